use zctor::prelude::*;

fn look() -> Result<u32, String> {
    Ok(1)
}

fn find(reply: Reply<u32, String>) {
    reply.send(look())
}

fn main() {}
