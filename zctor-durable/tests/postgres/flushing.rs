//! Answered calls are on the disk, whatever the database's `synchronous_commit` says.

use crate::postgres::{Bouncer, Server};
use crate::rig::Node;
use crate::support::within;

#[test]
#[ignore = "needs PostgreSQL and PgBouncer"]
fn commit_raises_only_off_and_only_for_itself() {
    within(20, || {
        for (setting, expected) in [("off", "on"), ("remote_apply", "remote_apply")] {
            let server = Server::start_with(&[("synchronous_commit", setting)]);
            let bouncer = Bouncer::start(&server);
            Node::start(server.url()).stop();
            // A deferred trigger runs at the commit, after all functions have returned.
            server.sql(
                "CREATE TABLE seen (setting text);
                CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                    INSERT INTO public.seen VALUES (current_setting('synchronous_commit'));
                    RETURN NULL;
                END $$;
                CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE ON zctor.zctor_nodes
                INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()",
            );
            for url in [server.url(), bouncer.url()] {
                let node = Node::start(url);
                // Enough for the commit to be prepared.
                (0..20).for_each(|_| _ = node.deposit("ann", 1));
                node.stop();
            }
            assert_eq!(server.sql("SELECT DISTINCT setting FROM seen"), expected);

            let mut psql = server.folder().command("psql");
            psql.args(["-Atc", "SHOW synchronous_commit", &bouncer.url()]);
            assert_eq!(zctor_rig::run(&mut psql).trim(), setting);
        }
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn answered_calls_survive_a_crash_of_a_lazy_server() {
    within(20, || {
        let lazy = [("synchronous_commit", "off"), ("wal_writer_delay", "10s")];
        let server = Server::start_with(&lazy);
        let node = Node::start(server.url());
        (0..20).for_each(|_| _ = node.deposit("ann", 1));
        server.crash();
        server.restart();
        let cents = "SELECT state::jsonb ->> 'cents' FROM zctor.zctor_states";
        assert_eq!(server.sql(cents), "20");
    });
}
