//! The floor: one thread on each side with a blocking socket, frames of one size, no serde, no
//! actor. Writes are buffered until there is nothing to read.

use std::io::{BufReader, BufWriter, Read, Write};
use std::net::{TcpListener, TcpStream};

use tokio::sync::Mutex;

use crate::Result;
use crate::caller::{self, IN_FLIGHT, TEXT, Target, check};

const ECHO: u8 = 0;
const NOTE: u8 = 1;
const COUNT: u8 = 2;

struct Socket {
    input: BufReader<TcpStream>,
    output: BufWriter<TcpStream>,
}

impl Socket {
    fn new(stream: TcpStream) -> Result<Socket> {
        stream.set_nodelay(true)?;
        Ok(Socket {
            input: BufReader::with_capacity(1 << 16, stream.try_clone()?),
            output: BufWriter::with_capacity(1 << 16, stream),
        })
    }

    fn send(&mut self, kind: u8, text: &str) -> Result<()> {
        self.output.write_all(&[kind])?;
        Ok(self.output.write_all(text.as_bytes())?)
    }

    fn receive(&mut self) -> Result<(u8, String)> {
        let mut frame = [0; 1 + TEXT.len()];
        if self.input.buffer().len() < frame.len() {
            self.output.flush()?;
        }
        self.input.read_exact(&mut frame)?;
        Ok((frame[0], str::from_utf8(&frame[1..])?.to_owned()))
    }

    fn ask(&mut self, kind: u8, text: &str) -> Result<String> {
        self.send(kind, text)?;
        Ok(self.receive()?.1)
    }
}

impl Target for Mutex<Socket> {
    async fn echo(&self, text: String) -> Result<String> {
        self.try_lock()?.ask(ECHO, &text)
    }

    async fn tell(&self, count: u64) -> Result<()> {
        let mut socket = self.try_lock()?;
        (0..count).try_for_each(|_| socket.send(NOTE, TEXT))
    }

    async fn take_count(&self) -> Result<u64> {
        Ok(self.try_lock()?.ask(COUNT, TEXT)?.parse()?)
    }

    async fn watch(&self, watching: fn()) -> Result<()> {
        watching();
        while self.try_lock()?.receive().is_ok() {}
        Ok(())
    }

    async fn echo_many(&self, count: u64) -> Result<()> {
        let mut socket = self.try_lock()?;
        for number in 0..count + IN_FLIGHT {
            if number >= IN_FLIGHT {
                check(socket.receive()?.1)?;
            }
            if number < count {
                socket.send(ECHO, TEXT)?;
            }
        }
        Ok(())
    }
}

pub fn caller(port: u16) -> Result<()> {
    let listener = TcpListener::bind(("127.0.0.1", port))?;
    let work = caller::run(|| async { Socket::new(listener.accept()?.0).map(Mutex::new) });
    tokio::runtime::Builder::new_current_thread()
        .build()?
        .block_on(work)
}

pub fn server(port: u16) -> Result<()> {
    let mut socket = Socket::new(TcpStream::connect(("127.0.0.1", port))?)?;
    let mut count = 0;
    while let Ok((kind, text)) = socket.receive() {
        match kind {
            ECHO => socket.send(ECHO, &text)?,
            NOTE => count += u64::from(text == TEXT),
            _ => socket.send(COUNT, &format!("{:064}", std::mem::take(&mut count)))?,
        }
    }
    Ok(())
}
