//! A connection to one node: HTTP/1.1 for kv, gRPC for etcd.

use std::net::SocketAddr;

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::client::conn::{http1, http2};
use hyper::{Method, Request};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpStream;

use crate::grpc;

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

const VALUE: &[u8] = &[b'v'; 256];
/// The fields `header.member_id` and `leader` of etcd's `StatusResponse`.
const MEMBER: &[u64] = &[1, 2];
const LEADER: &[u64] = &[4];

#[derive(Clone, Copy, Debug)]
pub enum Product {
    Zctor,
    Etcd,
}

pub enum Client {
    Zctor(http1::SendRequest<Full<Bytes>>),
    Etcd(http2::SendRequest<Full<Bytes>>),
}

impl Client {
    pub async fn connect(product: Product, address: SocketAddr) -> Result<Client> {
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        let io = TokioIo::new(stream);
        Ok(match product {
            Product::Zctor => {
                let (sender, connection) = http1::handshake(io).await?;
                tokio::spawn(connection);
                Client::Zctor(sender)
            }
            Product::Etcd => {
                let (sender, connection) = http2::handshake(TokioExecutor::new(), io).await?;
                tokio::spawn(connection);
                Client::Etcd(sender)
            }
        })
    }

    /// Returns another client on this connection, if its protocol allows that.
    pub fn share(&self) -> Option<Client> {
        match self {
            Client::Zctor(_) => None,
            Client::Etcd(sender) => Some(Client::Etcd(sender.clone())),
        }
    }

    /// Writes 256 bytes under a key of 8, and waits for the acknowledgement.
    pub async fn put(&mut self, key: usize) -> Result<()> {
        let key = format!("{key:08}");
        match self {
            Client::Zctor(sender) => {
                call_http(sender, Method::PUT, &format!("/keys/{key}"), VALUE).await?
            }
            Client::Etcd(sender) => call_grpc(sender, "KV/Put", &[key.as_bytes(), VALUE]).await?,
        };
        Ok(())
    }

    pub async fn is_leader(&mut self) -> Result<bool> {
        Ok(match self {
            Client::Zctor(sender) => {
                let status = call_http(sender, Method::GET, "/status", &[]).await?;
                str::from_utf8(&status)?.contains("role: Leader")
            }
            Client::Etcd(sender) => {
                let status = call_grpc(sender, "Maintenance/Status", &[]).await?;
                let member = grpc::integer(&status, MEMBER).ok_or("etcd's status has no member")?;
                grpc::integer(&status, LEADER) == Some(member)
            }
        })
    }
}

async fn call_http(
    sender: &mut http1::SendRequest<Full<Bytes>>,
    method: Method,
    path: &str,
    body: &'static [u8],
) -> Result<Bytes> {
    let request = Request::builder()
        .method(method)
        .uri(path)
        .header("host", "127.0.0.1")
        .body(body.into())?;
    sender.ready().await?;
    let (head, body) = sender.send_request(request).await?.into_parts();
    let body = body.collect().await?.to_bytes();
    if !head.status.is_success() {
        return Err(format!("kv has answered {}: {body:?}", head.status).into());
    }
    Ok(body)
}

async fn call_grpc(
    sender: &mut http2::SendRequest<Full<Bytes>>,
    method: &str,
    fields: &[&[u8]],
) -> Result<Bytes> {
    let request = Request::post(format!("http://127.0.0.1/etcdserverpb.{method}"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(grpc::encode(fields).into())?;
    sender.ready().await?;
    let (head, body) = sender.send_request(request).await?.into_parts();
    let body = body.collect().await?;
    let trailers = body.trailers().unwrap_or(&head.headers);
    if trailers.get("grpc-status").is_none_or(|it| it != "0") {
        return Err(format!("etcd has answered {trailers:?}").into());
    }
    Ok(body.to_bytes())
}
