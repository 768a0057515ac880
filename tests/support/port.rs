//! Port allocation for test servers.

use std::net::TcpListener;
use std::sync::atomic::{AtomicU16, Ordering};

/// Returns an unused port. It is below the kernel's ephemeral range, so that no outgoing connection
/// takes it before the server binds it.
pub fn free_port() -> u16 {
    const FIRST: u16 = 20_000;
    const PORTS: u16 = 12_000;
    static NEXT: AtomicU16 = AtomicU16::new(0);
    // Concurrent test processes start at different offsets.
    let start = (std::process::id().wrapping_mul(67) % u32::from(PORTS)) as u16;
    for _ in 0..PORTS {
        let step = NEXT.fetch_add(1, Ordering::Relaxed) % PORTS;
        let port = FIRST + (start + step) % PORTS;
        if TcpListener::bind(("127.0.0.1", port)).is_ok() {
            return port;
        }
    }
    panic!("no free port");
}
