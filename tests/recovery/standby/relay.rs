//! A slow network between a standby and its source, so that a fault can hit one step of a switch.

use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

pub struct Relay {
    pub port: u16,
    /// The delay of each request. With `None`, requests wait.
    pub delay: watch::Sender<Option<Duration>>,
}

impl Relay {
    pub async fn to(target: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let (delay, delays) = watch::channel(Some(Duration::ZERO));
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(pass(client, target, delays.clone()));
            }
        });
        Self { port, delay }
    }
}

async fn pass(
    mut client: TcpStream,
    target: u16,
    mut delay: watch::Receiver<Option<Duration>>,
) -> io::Result<()> {
    let mut server = TcpStream::connect(("127.0.0.1", target)).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let ((mut requests, mut to_client), (mut responses, mut to_server)) =
        (client.split(), server.split());
    let sending = async {
        let mut buffer = vec![0; 1 << 16];
        while let length @ 1.. = requests.read(&mut buffer).await? {
            let delay = *delay
                .wait_for(Option::is_some)
                .await
                .map_err(io::Error::other)?;
            tokio::time::sleep(delay.unwrap_or_default()).await;
            to_server.write_all(&buffer[..length]).await?;
        }
        Ok(())
    };
    tokio::select! {
        sent = sending => sent,
        received = tokio::io::copy(&mut responses, &mut to_client) => received.map(drop),
    }
}
