//! [`Network`] and [`Pod`]: network namespaces that reach one another, and nothing else.
//!
//! They need root on Linux, `ip`, `unshare`, `nsenter`, `curl` and `socat`.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{env, thread};

use crate::folder::Folder;
use crate::poolers::Bouncer;
use crate::postgres::{PASSWORD, Server, url};
use crate::process::{Process, run};
use crate::program::program;

/// Set for the copy of the test program that runs in the namespace.
const INSIDE: &str = "ZCTOR_IN_NETWORK";
/// The number of the address that the test and its servers have.
const GATEWAY: u8 = 1;

/// A bridge whose members have only addresses of one family.
#[derive(Clone, Copy)]
pub struct Network(Family);

#[derive(Clone, Copy)]
pub enum Family {
    V4,
    V6,
}

impl Network {
    /// Runs the calling test again in a new namespace, where this function calls `test`. Nothing can be
    /// downloaded there, so `programs` has the variables that name the examples.
    pub fn run(family: Family, programs: &[(&str, &Path)], test: impl FnOnce(Network)) {
        if env::var_os(INSIDE).is_none() {
            return repeat_in_namespace(programs);
        }
        assert_eq!(shell("ip -o address"), "", "the namespace is not new");
        let network = Network(family);
        shell(&format!(
            "ip link set lo up; ip link add name second up type bridge
             ip link add name first type bridge; {}",
            network.configure("first", GATEWAY)
        ));
        test(network);
    }

    fn address(self, number: u8) -> IpAddr {
        match self.0 {
            Family::V4 => Ipv4Addr::new(10, 77, 0, number).into(),
            Family::V6 => Ipv6Addr::new(0xfd77, 0, 0, 0, 0, 0, 0, number.into()).into(),
        }
    }

    fn configure(self, device: &str, number: u8) -> String {
        let prefix = match self.0 {
            Family::V4 => "24",
            Family::V6 => "64 nodad",
        };
        // A reused address keeps its MAC address, so no neighbour's cache has to expire.
        format!(
            "ip link set dev {device} address 02:00:00:00:00:{number:02x} up
             ip address add {}/{prefix} dev {device}",
            self.address(number)
        )
    }

    /// Starts a server that the pods can reach, as they can its replicas.
    pub fn server(self) -> Server {
        let addresses = format!("127.0.0.1,{}", self.address(GATEWAY));
        let server = Server::start_with(&[("listen_addresses", &addresses)]);
        let access = "host all,replication all all password\n";
        server.folder().write("data/pg_hba.conf", access);
        server.set("listen_addresses", &addresses);
        server
    }

    /// Starts a pooler that the pods can reach.
    pub fn bouncer(self, server: &Server) -> Bouncer {
        let addresses = format!("{},127.0.0.1", self.address(GATEWAY));
        Bouncer::start_on(&addresses, server, "postgres", &PASSWORD, 8)
    }

    /// Returns the URL by which a pod reaches the servers or poolers on these ports.
    pub fn url(self, ports: &[u16]) -> String {
        let host = match self.address(GATEWAY) {
            IpAddr::V4(address) => address.to_string(),
            IpAddr::V6(address) => format!("[{address}]"),
        };
        url(ports).replace("127.0.0.1", &host)
    }

    /// Creates a pod with a new host name. Its address ends in `number`, which must be 2 or more.
    pub fn pod(self, number: u8) -> Pod {
        let (folder, mut unshare) = (Folder::new(), Command::new("unshare"));
        unshare.args([
            "--net",
            "--uts",
            "sh",
            "-c",
            "echo apart; exec sleep infinity",
        ]);
        let holder = Process::start(unshare, &folder, "KILL", || folder.read("log") == "apart\n");
        let holder = holder.unwrap_or_else(|| panic!("{}", folder.read("log")));
        let pod = Pod(Arc::new(Namespace {
            network: self,
            number,
            holder,
            proxy: Mutex::default(),
            folder,
        }));
        pod.plug("eth0", "first");
        pod.shell(&format!(
            "hostname {}; ip link set lo up; {}; ip route add default via {}",
            pod.name(),
            self.configure("eth0", number),
            self.address(GATEWAY)
        ));
        // `free_port` reserves its ports only outside the pod, so the pod's sockets get other ones.
        pod.shell("echo 10000 30000 >/proc/sys/net/ipv4/ip_local_port_range");
        pod
    }
}

fn repeat_in_namespace(programs: &[(&str, &Path)]) {
    let (folder, mut unshare) = (Folder::new(), Command::new("unshare"));
    unshare.arg("--net").arg(env::current_exe().unwrap());
    unshare.args(["--include-ignored", "--nocapture", "--exact"]);
    unshare.arg(thread::current().name().unwrap());
    unshare.env(INSIDE, "1").envs(programs.iter().copied());
    let mut process = Process::spawn(unshare, &folder, "KILL");
    // Each wait of the test has a timeout.
    while process.exit_status().is_none() {
        thread::sleep(Duration::from_millis(50));
    }
    let log = folder.read("log");
    assert!(log.contains("test result: ok. 1 passed;"), "{log}");
    print!("{log}");
}

fn shell(script: &str) -> String {
    run(Command::new("sh").args(["-ec", script]))
}

/// A host on a [`Network`]. Its address goes silent when the last clone is dropped.
#[derive(Clone)]
pub struct Pod(Arc<Namespace>);

struct Namespace {
    network: Network,
    number: u8,
    /// Keeps the namespace while no node runs in it.
    holder: Process,
    proxy: Mutex<Option<Process>>,
    folder: Folder,
}

impl Pod {
    pub fn name(&self) -> String {
        format!("pod-{}-{}", self.0.number, self.0.holder.id())
    }

    pub fn address(&self) -> IpAddr {
        self.0.network.address(self.0.number)
    }

    /// Returns a command that runs in the pod, with no variable but `PATH`.
    pub fn command(&self, name: impl AsRef<Path>) -> Command {
        let mut nsenter = Command::new(program("nsenter"));
        nsenter
            .env_clear()
            .env("PATH", env::var_os("PATH").unwrap());
        nsenter.args([
            "--net",
            "--uts",
            "--target",
            &self.0.holder.id().to_string(),
        ]);
        nsenter.arg(name.as_ref());
        nsenter
    }

    pub fn shell(&self, script: &str) -> String {
        run(self.command("sh").args(["-ec", script]))
    }

    /// An isolated pod exchanges no packet with other isolated pods through its first interface.
    pub fn isolate(&self) {
        let id = self.0.holder.id();
        shell(&format!("bridge link set dev first{id} isolated on"));
    }

    /// Adds an interface on a second bridge, which has no database. Each address has a prefix length.
    pub fn add_interface(&self, addresses: &[&str]) {
        self.plug("eth1", "second");
        for address in addresses {
            self.shell(&format!(
                "ip address add {address} dev eth1; ip link set eth1 up"
            ));
        }
    }

    /// Leaves connections from other hosts to this port unanswered, as a firewall does.
    pub fn block_port(&self, port: u16) {
        let family = if self.address().is_ipv4() { 4 } else { 6 };
        self.shell(&format!(
            "ip -{family} rule add ipproto 6 sport {port} blackhole"
        ));
    }

    /// Starts a proxy for the server on the pod's loopback, as Cloud SQL has one, and returns its URL.
    pub fn proxy(&self, server: &Server) -> String {
        let (folder, port) = (&self.0.folder, server.port());
        let target = SocketAddr::new(self.0.network.address(GATEWAY), port);
        let mut socat = self.command("socat");
        socat.args(["-d", "-d"]);
        socat.arg(format!("TCP4-LISTEN:{port},bind=127.0.0.1,fork,nodelay"));
        socat.arg(format!("TCP:{target},nodelay"));
        let is_ready = || folder.read("log").contains("listening on");
        let proxy = Process::start(socat, folder, "KILL", is_ready);
        assert!(proxy.is_some(), "{}", folder.read("log"));
        *self.0.proxy.lock().unwrap() = proxy;
        server.url()
    }

    fn plug(&self, device: &str, bridge: &str) {
        let id = self.0.holder.id();
        shell(&format!(
            "ip link add name {bridge}{id} type veth peer name {device} netns {id}
             ip link set dev {bridge}{id} master {bridge} up"
        ));
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        // The kernel would remove the interface only after its last socket.
        let device = format!("first{}", self.holder.id());
        let _ = Command::new("ip")
            .args(["link", "delete", &device])
            .output();
    }
}
