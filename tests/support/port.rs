//! Port allocation for test servers.

use socket2::{Domain, Socket, Type};
use std::cell::RefCell;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU32, Ordering};

/// The ports are below the kernel's ephemeral range, so that no outgoing connection takes one, not
/// even in another network namespace.
const FIRST: u16 = 20_000;
const PORTS: u32 = 12_000;

thread_local! {
    /// The sockets that reserve the ports of the test on this thread.
    static RESERVED: RefCell<Vec<Socket>> = const { RefCell::new(Vec::new()) };
}

/// Returns an unused port. On Linux, it stays reserved until the test ends, also while its server
/// is down.
pub fn free_port() -> u16 {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    // Concurrent test processes start at different offsets.
    let start = std::process::id().wrapping_mul(67) % PORTS;
    let next = |_| FIRST + ((start + NEXT.fetch_add(1, Ordering::Relaxed)) % PORTS) as u16;
    let found = (0..PORTS).map(next).find(|port| reserve(*port).is_ok());
    found.expect("a free port")
}

/// Binds a port without listening, so connections to it are refused. A server can bind it too,
/// because it sets `SO_REUSEADDR` first, but another reservation cannot.
fn reserve(port: u16) -> std::io::Result<()> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    socket.bind(&SocketAddr::from(([127, 0, 0, 1], port)).into())?;
    socket.set_reuse_address(true)?;

    if cfg!(target_os = "linux") {
        RESERVED.with_borrow_mut(|reserved| reserved.push(socket));
    }
    Ok(())
}
