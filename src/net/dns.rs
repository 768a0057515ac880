//! Makes the DNS queries that the C library does not offer.

use futures_util::future::select_ok;
use simple_dns::rdata::RData;
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, TYPE};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::{sleep, timeout};

const HOSTS: &str = "/etc/hosts";
const RESOLVER_CONFIG: &str = "/etc/resolv.conf";
const DNS_PORT: u16 = 53;
/// The number of name servers that the system's resolver uses.
const SERVERS_MAX: usize = 3;
/// How long to wait for one name server.
const QUERY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long to wait before also asking the next name server. It is much shorter than the timeout,
/// because a peer whose address is being looked up gives up after two seconds.
const SERVER_DELAY: Duration = Duration::from_millis(500);
/// The size of the largest DNS message.
const MESSAGE_BYTES_MAX: usize = u16::MAX as usize;

/// Returns the names of `address` in the hosts file, or else those in DNS, as Go's resolver does.
///
/// The C library returns only the first name. A Kubernetes pod has one for each service that selects
/// it, and only one of those may be in its certificate.
pub(super) async fn names_of(address: IpAddr) -> Vec<String> {
    let names = in_hosts(&read(HOSTS).await, address);
    if !names.is_empty() {
        return names;
    }

    let config = read(RESOLVER_CONFIG).await;
    let found = ask(&config, &reverse_name(address), TYPE::PTR).await;
    found.unwrap_or_default()
}

/// Returns the targets of the SRV records of `name`, each as `host:port`. If it has none, the search
/// domains are appended in turn. Fails if no name server responds.
pub(crate) async fn services(name: &str) -> io::Result<Vec<String>> {
    let config = read(RESOLVER_CONFIG).await;
    let mut names = vec![name.to_owned()];
    if !name.ends_with('.') {
        // Only the last `search` line counts.
        let searches =
            lines(&config).filter_map(|mut words| (words.next()? == "search").then_some(words));
        let domains = searches.last().into_iter().flatten();
        names.extend(domains.map(|domain| format!("{name}.{domain}")));
    }

    for name in names {
        let targets = ask(&config, name.trim_end_matches('.'), TYPE::SRV).await?;
        if !targets.is_empty() {
            return Ok(targets);
        }
    }
    Ok(Vec::new())
}

/// Reads a configuration file. A file that cannot be read counts as empty.
async fn read(path: &str) -> String {
    let bytes = tokio::fs::read(path).await.unwrap_or_default();
    String::from_utf8_lossy(&bytes).into_owned()
}

/// Returns the first successful response from the name servers in `config`. Each server is asked
/// [`SERVER_DELAY`] after the one before it, so that one that is down does not use up all the time.
async fn ask(config: &str, name: &str, kind: TYPE) -> io::Result<Vec<String>> {
    let queries = (0..).zip(name_servers(config)).map(|(position, server)| {
        Box::pin(async move {
            sleep(SERVER_DELAY * position).await;
            timeout(QUERY_TIMEOUT, query(server, name, kind)).await?
        })
    });
    let (names, _unfinished) = select_ok(queries).await?;
    Ok(names)
}

/// Returns the words of each line of a configuration file, without comments.
fn lines(file: &str) -> impl Iterator<Item = impl Iterator<Item = &str>> {
    let lines = file.lines().filter_map(|line| line.split('#').next());
    lines.map(str::split_whitespace)
}

/// Returns the names that the text of a hosts file lists for `address`.
fn in_hosts(file: &str, address: IpAddr) -> Vec<String> {
    let mut names = Vec::new();
    for mut words in lines(file) {
        let listed = words.next().and_then(|word| word.parse::<IpAddr>().ok());
        if listed.is_some_and(|listed| listed.to_canonical() == address) {
            names.extend(words.map(|name| name.trim_end_matches('.').to_owned()));
        }
    }
    names
}

/// Returns the name servers in the text of `resolv.conf`, or the local host if it lists none.
fn name_servers(config: &str) -> Vec<SocketAddr> {
    let listed = lines(config).filter_map(|mut words| match words.next() {
        Some("nameserver") => words.next()?.parse::<IpAddr>().ok(),
        _ => None,
    });
    let mut servers: Vec<_> = listed.take(SERVERS_MAX).collect();
    if servers.is_empty() {
        servers.push(Ipv4Addr::LOCALHOST.into());
    }
    let with_port = |server| SocketAddr::new(server, DNS_PORT);
    servers.into_iter().map(with_port).collect()
}

/// Returns the name under which DNS keeps the PTR records of `address`. For `10.1.2.3`, that is
/// `3.2.1.10.in-addr.arpa`.
fn reverse_name(address: IpAddr) -> String {
    match address {
        IpAddr::V4(address) => format!(
            "{}.in-addr.arpa",
            Ipv4Addr::from(address.to_bits().swap_bytes())
        ),
        IpAddr::V6(address) => {
            let digits = format!("{:032x}", address.to_bits());
            let labels: String = digits
                .chars()
                .rev()
                .flat_map(|digit| [digit, '.'])
                .collect();
            labels + "ip6.arpa"
        }
    }
}

/// Asks one server. Fails unless the server lists the records or knows that there are none.
async fn query(server: SocketAddr, name: &str, kind: TYPE) -> io::Result<Vec<String>> {
    let mut request = Packet::new_query(rand::random());
    request.set_flags(PacketFlag::RECURSION_DESIRED);
    let asked = Name::new(name).map_err(|_| io::Error::other("the name is not valid"))?;
    let question = Question::new(asked, kind.into(), CLASS::IN.into(), false);
    request.questions.push(question);
    let encoded = request.build_bytes_vec().map_err(io::Error::other)?;

    let mut received = over_udp(server, &encoded).await?;
    let is_truncated = simple_dns::header_buffer::has_flags(&received, PacketFlag::TRUNCATION);
    if is_truncated.map_err(io::Error::other)? {
        received = over_tcp(server, &encoded).await?;
    }

    let response = Packet::parse(&received).map_err(io::Error::other)?;
    let is_asked = |question: &Question<'_>| question.qname.to_string().eq_ignore_ascii_case(name);
    let is_answer = response.id() == request.id()
        && response.has_flags(PacketFlag::RESPONSE)
        && response.questions.first().is_some_and(is_asked);
    if !is_answer || !matches!(response.rcode(), RCODE::NoError | RCODE::NameError) {
        return Err(io::Error::other(
            "the name server did not answer the question",
        ));
    }

    let names = response
        .answers
        .iter()
        .filter_map(|record| match &record.rdata {
            RData::PTR(name) => Some(name.0.to_string()),
            RData::SRV(service) => Some(format!("{}:{}", service.target, service.port)),
            _ => None,
        });
    Ok(names.collect())
}

async fn over_udp(server: SocketAddr, request: &[u8]) -> io::Result<Vec<u8>> {
    let local_address: IpAddr = match server {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let socket = UdpSocket::bind((local_address, 0)).await?;
    socket.connect(server).await?;
    socket.send(request).await?;
    let mut response = Vec::with_capacity(MESSAGE_BYTES_MAX);
    socket.recv_buf(&mut response).await?;
    Ok(response)
}

async fn over_tcp(server: SocketAddr, request: &[u8]) -> io::Result<Vec<u8>> {
    let mut stream = TcpStream::connect(server).await?;
    let length = u16::try_from(request.len()).map_err(io::Error::other)?;
    let framed = [&length.to_be_bytes(), request].concat();
    stream.write_all(&framed).await?;
    let mut response = vec![0; stream.read_u16().await?.into()];
    stream.read_exact(&mut response).await?;
    Ok(response)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use simple_dns::ResourceRecord;
    use simple_dns::rdata::PTR;
    use tokio::net::TcpListener;

    #[test]
    fn hosts_file_gives_every_alias_on_every_line() {
        let file = "10.0.0.1 a a.test. # b\n10.0.0.2 c\n#10.0.0.1 d\n::ffff:10.0.0.1\te\n";
        let names = in_hosts(file, "10.0.0.1".parse().unwrap());
        assert_eq!(names, ["a", "a.test", "e"]);
    }

    #[test]
    fn addresses_are_reversed() {
        let name = |address: &str| reverse_name(address.parse().unwrap());
        assert_eq!(name("10.1.2.3"), "3.2.1.10.in-addr.arpa");
        let zeros = "0.".repeat(28);
        assert_eq!(name("fd00::2a"), format!("a.2.{zeros}d.f.ip6.arpa"));
    }

    /// Returns the response to `request`, which has two names unless it is truncated.
    fn respond(request: &[u8], is_truncated: bool) -> Vec<u8> {
        let mut response = Packet::parse(request).unwrap().into_reply();
        let asked = response.questions[0].qname.clone();
        for name in ["a.client.test", "a.peer.test"] {
            let name = RData::PTR(PTR(Name::new_unchecked(name)));
            let record = ResourceRecord::new(asked.clone(), CLASS::IN, 1, name);
            response.answers.push(record);
        }
        if is_truncated {
            response.answers.pop();
            response.set_flags(PacketFlag::TRUNCATION);
        }
        response.build_bytes_vec().unwrap()
    }

    #[tokio::test]
    async fn every_ptr_record_is_returned_even_if_udp_truncates_them() {
        let (udp, tcp) = loop {
            let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
            if let Ok(udp) = UdpSocket::bind(tcp.local_addr().unwrap()).await {
                break (udp, tcp);
            }
        };
        for is_truncated in [false, true] {
            let serve = async {
                let mut request = Vec::with_capacity(512);
                let (_, client) = udp.recv_buf_from(&mut request).await.unwrap();
                let response = respond(&request, is_truncated);
                udp.send_to(&response, client).await.unwrap();
                if is_truncated {
                    let (mut stream, _) = tcp.accept().await.unwrap();
                    request.resize(stream.read_u16().await.unwrap().into(), 0);
                    stream.read_exact(&mut request).await.unwrap();
                    let response = respond(&request, false);
                    stream.write_u16(response.len() as u16).await.unwrap();
                    stream.write_all(&response).await.unwrap();
                }
            };
            let asking = query(
                udp.local_addr().unwrap(),
                "3.2.1.10.in-addr.arpa",
                TYPE::PTR,
            );
            let (names, ()) = tokio::join!(asking, serve);
            assert_eq!(names.unwrap(), ["a.client.test", "a.peer.test"]);
        }
    }
}
