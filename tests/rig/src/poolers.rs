//! PgBouncer and Pgpool-II, in front of the servers of a test.

use crate::folder::Folder;
use crate::port::free_port;
use crate::postgres::{PASSWORD, Server, psql, url};
use crate::process::Process;

/// PgBouncer in transaction mode, in front of all databases of a server.
pub struct Bouncer {
    process: Process,
    port: u16,
    folder: Folder,
}

impl Bouncer {
    pub fn start(server: &Server) -> Bouncer {
        Bouncer::start_for(server, "postgres", &PASSWORD, 4)
    }

    /// Starts a pooler for one role, with so many connections to the server.
    pub fn start_for(server: &Server, role: &str, password: &str, connections: u32) -> Bouncer {
        Bouncer::start_on("127.0.0.1", server, role, password, connections)
    }

    pub(crate) fn start_on(
        addresses: &str,
        server: &Server,
        role: &str,
        password: &str,
        connections: u32,
    ) -> Bouncer {
        let (folder, port) = (Folder::new(), free_port());
        folder.write("users", &format!("\"{role}\" \"{password}\"\n"));
        // A small pool that takes turns, so that a client gets another session each time.
        let settings = format!(
            "[databases]\n* = host=127.0.0.1 port={}\n[pgbouncer]\nlisten_addr = {addresses}\n\
             listen_port = {port}\nunix_socket_dir =\nauth_type = plain\nauth_file = users\n\
             pool_mode = transaction\ndefault_pool_size = {connections}\nserver_round_robin = 1\n\
             server_login_retry = 1\n",
            server.port()
        );
        folder.write("pgbouncer.ini", &settings);
        Bouncer {
            process: Bouncer::launch(&folder, port),
            port,
            folder,
        }
    }

    fn launch(folder: &Folder, port: u16) -> Process {
        let mut pgbouncer = folder.command("pgbouncer");
        pgbouncer.arg("pgbouncer.ini");
        let listening = format!("listening on 127.0.0.1:{port}");
        let starts = || folder.read("log").matches(&listening).count();
        let before = starts();
        let process = Process::start(pgbouncer, folder, "KILL", || starts() > before);
        process.unwrap_or_else(|| panic!("{}", folder.read("log")))
    }

    /// Sends SIGKILL, and starts a new process on the same port.
    pub fn kill_and_restart(&mut self) {
        self.process.end("KILL");
        self.process = Bouncer::launch(&self.folder, self.port);
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns the superuser's URL for the database `postgres`. It has no `?` yet.
    pub fn url(&self) -> String {
        url(&[self.port])
    }
}

/// Pgpool-II with `statement_level_load_balance`: it sends each statement that it takes for a read to
/// either server, however far the standby lags.
pub struct Pgpool {
    _process: Process,
    port: u16,
    folder: Folder,
}

impl Pgpool {
    pub fn start(primary: &Server, standby: &Server) -> Pgpool {
        let (folder, port) = (Folder::new(), free_port());
        let (path, password) = (folder.path().display(), &*PASSWORD);
        // Version 4.4 has renamed `socket_dir`. Each version ignores the name that it does not know.
        let mut settings = format!(
            "backend_clustering_mode = 'streaming_replication'
             statement_level_load_balance = on
             listen_addresses = '127.0.0.1'
             port = {port}
             pcp_listen_addresses = '127.0.0.1'
             pcp_port = {pcp_port}
             socket_dir = '{path}'
             unix_socket_directories = '{path}'
             pcp_socket_dir = '{path}'
             wd_ipc_socket_dir = '{path}'
             logdir = '{path}'
             pid_file_name = '{path}/pid'
             memqcache_oiddir = '{path}/oids'
             pool_passwd = ''
             num_init_children = 20
             sr_check_user = 'postgres'
             sr_check_password = '{password}'\n",
            pcp_port = free_port()
        );
        for (number, server) in [primary, standby].into_iter().enumerate() {
            settings += &format!(
                "backend_hostname{number} = '127.0.0.1'
                 backend_port{number} = {}
                 backend_weight{number} = 1\n",
                server.port()
            );
        }
        let mut pgpool = folder.command("pgpool");
        pgpool.args(["-n", "-f", &folder.write("pgpool.conf", &settings)]);
        pgpool.args(["-F", &folder.write("pcp.conf", "")]);
        let is_ready = || folder.read("log").contains("successfully started");
        // After SIGKILL its children and its shared memory would stay.
        let process = Process::start(pgpool, &folder, "INT", is_ready);
        Pgpool {
            _process: process.unwrap_or_else(|| panic!("{}", folder.read("log"))),
            port,
            folder,
        }
    }

    /// Returns the superuser's URL for the database `postgres`. It has no `?` yet.
    pub fn url(&self) -> String {
        url(&[self.port])
    }

    pub fn port(&self) -> u16 {
        self.port
    }

    /// Runs a script as [`Server::sql`] does, but through the pooler.
    pub fn sql(&self, script: &str) -> String {
        psql(&self.folder, &self.url(), script)
    }

    pub fn log(&self) -> String {
        self.folder.read("log")
    }
}
