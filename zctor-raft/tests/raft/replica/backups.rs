use std::fs;

use zctor_raft::{Config, Storage};

use super::threads::Folder;
use super::world::{ABC, SECOND, assert_fails, others, simulate};

pub fn folder(test: &str) -> Folder {
    let folder = Folder::new(test);
    fs::create_dir_all(&folder.0).unwrap();
    folder
}

#[test]
fn backups_with_equal_data_and_different_indexes_found_no_group() {
    simulate(|world| {
        let folder = folder("indexes");
        world.found();
        for node in ABC {
            world.at(node).transfer_leadership(node).wait()?;
            world.at(node).backup(folder.0.join(node)).wait()?;
        }
        for node in ABC {
            world.at(node).stop().wait()?;
        }
        for node in ABC {
            world.start(
                node,
                Config::new(ABC, Storage::memory()).restore(folder.0.join(node)),
            )?;
        }
        world.until_warned("a", "the same backup");
        Ok(())
    });
}

#[test]
fn kept_restore_ignores_a_later_backup_in_its_file() {
    simulate(|world| {
        let folder = folder("kept");
        let file = folder.0.join("backup");
        let restored = Config::new(["a"], Storage::memory()).restore(&file);
        world.start("a", Config::new(["a"], Storage::memory()))?;
        for count in 1..=3 {
            assert_eq!(world.at("a").handle().write("line".into()).wait()?, count);
            world.at("a").backup(&file).wait()?;
            world.at("a").stop().wait()?;
            world.start("a", restored.clone())?;
        }
        world.until_warned("a", "`restore` is ignored");
        Ok(())
    });
}

#[test]
fn replica_without_a_majority_writes_only_an_unconfirmed_backup() {
    simulate(|world| {
        let folder = folder("unconfirmed");
        let file = folder.0.join("backup");
        world.found_with(|_| Config::new(ABC, Storage::memory()).change_timeout(SECOND * 3));
        world.write();
        world.count_on("a");
        world.crash("b");
        world.crash("c");
        assert_fails(world.at("a").backup(&file).wait(), "backup_unconfirmed");
        assert!(!file.exists());
        world.at("a").backup_unconfirmed(&file).wait()?;
        world.at("a").stop().wait()?;
        world.start("a", Config::new(["a"], Storage::memory()).restore(file))?;
        assert_eq!(world.count_on("a"), 1);
        Ok(())
    });
}

#[test]
fn leader_warns_about_an_older_copy_of_a_directory() {
    simulate(|world| {
        let folder = folder("older");
        let config = |name: &str| Config::new(ABC, Storage::directory(folder.0.join(name)));
        for node in ABC {
            world.start(node, config(node))?;
        }
        let leader = world.leader();
        let [follower, _] = others(&leader);
        world.count_on(follower);
        world.at(follower).stop().wait()?;
        fs::create_dir(folder.0.join("copy"))?;
        for file in fs::read_dir(folder.0.join(follower))? {
            let file = file?;
            fs::copy(file.path(), folder.0.join("copy").join(file.file_name()))?;
        }
        world.start(follower, config(follower))?;
        world.write();
        world.until(&leader, |it| it.matched[follower] == it.last_index);
        assert!(world.at(&leader).status().warnings.is_empty());
        world.at(follower).stop().wait()?;
        world.start(follower, config("copy"))?;
        world.write();
        world.until_warned(&leader, "had lost acknowledged entries");
        assert_eq!(world.count_on(follower), 2);
        Ok(())
    });
}
