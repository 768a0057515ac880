//! Passes the packets between members through a TUN device, to drop or delay them. This needs
//! neither a firewall nor netem, which not every kernel has.

use super::faults::Link;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::fs::File;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::AsRawFd;
use std::process::Command;
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// The delay of a long link in each direction.
const DELAY: Duration = Duration::from_millis(50);
/// The size above which a packet is large.
const LARGE_BYTES: usize = 1400;

/// `TUNSETIFF`, and its flags for IP packets without a further header.
const CREATE: u32 = 0x4004_54ca;
const PLAIN_IP: u16 = 0x1001;

/// Shell code that diverts the packets of `$2` members. `$1` names both the hub and the device.
const DIVERT: &str = r#"
    ip link set "$1" netns "$1"
    ip netns exec "$1" sh -c 'echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter >/dev/null'
    ip -n "$1" link set "$1" txqueuelen 10000 up
    ip -n "$1" route add default dev "$1" table 7
    for host in $(seq 0 $(($2 - 1))); do ip -n "$1" rule add iif "member-$host" table 7; done
"#;

/// The link for each source and destination, with the port on which the destination listens.
type Links = HashMap<[Ipv4Addr; 2], (Link, u16)>;

/// The router in a hub. Its threads end when the hub's namespace is removed.
pub struct Router(Arc<Mutex<Links>>);

impl Router {
    /// Returns `None` if no TUN device can be created.
    pub fn new(hub: &str, members: usize) -> Option<Self> {
        let device = create_device(hub)?;
        let arguments = ["-ec", DIVERT, "divert", hub, &members.to_string()];
        let status = Command::new("sh").args(arguments).status();
        assert!(
            status.is_ok_and(|status| status.success()),
            "cannot divert the packets"
        );
        let links = Arc::<Mutex<Links>>::default();
        let router = Self(Arc::clone(&links));
        thread::spawn(move || forward(&device, &links));
        Some(router)
    }

    /// Sets the link between the members that listen on these peer addresses.
    pub fn set(&self, from: SocketAddrV4, to: SocketAddrV4, link: Link) {
        self.0
            .lock()
            .insert([*from.ip(), *to.ip()], (link, to.port()));
    }
}

#[allow(unsafe_code)]
fn create_device(name: &str) -> Option<File> {
    let device = File::options()
        .read(true)
        .write(true)
        .open("/dev/net/tun")
        .ok()?;
    let mut request = [0_u8; 40];
    request[..name.len()].copy_from_slice(name.as_bytes());
    request[16..18].copy_from_slice(&PLAIN_IP.to_ne_bytes());
    // SAFETY: the descriptor is open, and the buffer is as large as the `ifreq` that the call uses.
    let result = unsafe { libc::ioctl(device.as_raw_fd(), CREATE as _, request.as_mut_ptr()) };
    (result == 0).then_some(device)
}

fn forward(mut device: &File, links: &Mutex<Links>) {
    thread::scope(|scope| {
        let (delay, delayed) = mpsc::channel::<(Instant, Vec<u8>)>();
        scope.spawn(move || {
            for (due, packet) in delayed {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                let _ = device.write_all(&packet);
            }
        });
        let mut buffer = [0; 2048];
        while let Ok(length) = device.read(&mut buffer) {
            // The members send TCP over IPv4 without options, so the offsets are fixed.
            let ends = [12, 16].map(|at| {
                Ipv4Addr::new(buffer[at], buffer[at + 1], buffer[at + 2], buffer[at + 3])
            });
            let port = u16::from_be_bytes([buffer[22], buffer[23]]);
            let (link, listener) = links.lock().get(&ends).copied().unwrap_or_default();
            if link.drops_all
                || (link.drops_to_listener && port == listener)
                || (link.drops_large && length > LARGE_BYTES)
            {
                continue;
            }
            if link.is_long {
                let _ = delay.send((Instant::now() + DELAY, buffer[..length].to_vec()));
            } else {
                let _ = device.write_all(&buffer[..length]);
            }
        }
    });
}
