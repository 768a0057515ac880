//! A slow network between a client and a server, which widens the races between their steps.

use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

pub struct Relay {
    pub port: u16,
    /// The delay of each request. With `None`, requests wait.
    pub delay: watch::Sender<Option<Duration>>,
    /// The same for responses.
    pub response_delay: watch::Sender<Option<Duration>>,
}

type Delay = watch::Receiver<Option<Duration>>;

impl Relay {
    pub async fn to(target: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (delay, outward) = watch::channel(Some(Duration::ZERO));
        let (response_delay, inward) = watch::channel(Some(Duration::ZERO));
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(connect(client, target, outward.clone(), inward.clone()));
            }
        });
        Self {
            port,
            delay,
            response_delay,
        }
    }

    pub fn endpoint(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }
}

async fn connect(
    mut client: TcpStream,
    target: u16,
    outward: Delay,
    inward: Delay,
) -> io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", target)).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let ((requests, to_client), (responses, to_server)) = (client.split(), server.split());
    tokio::select! {
        sent = pass(requests, to_server, outward) => sent,
        received = pass(responses, to_client, inward) => received,
    }
}

async fn pass(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mut delay: Delay,
) -> io::Result<()> {
    let mut buffer = vec![0; 1 << 16];
    while let length @ 1.. = from.read(&mut buffer).await? {
        let delay = *delay
            .wait_for(Option::is_some)
            .await
            .map_err(io::Error::other)?;
        // Even a sleep of zero would wait for the timer's next tick.
        if let Some(delay) = delay.filter(|delay| !delay.is_zero()) {
            tokio::time::sleep(delay).await;
        }
        to.write_all(&buffer[..length]).await?;
    }
    Ok(())
}
