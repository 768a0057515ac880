//! Waits for the response of an HTTP/2 call and writes it to the stream.

use super::write_buffer::Call;
use bytes::Bytes;
use h2::server::SendResponse;
use h2::{Reason, SendStream};
use http_body::Body;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tonic::codegen::StdError;
use tonic::codegen::http::Response;

/// A future that waits for a response and sends it, unless the client resets the stream.
pub(crate) struct ResponseWriter<F, B> {
    /// The handler future. It holds most of a waiting call's memory, so it is boxed and freed once
    /// it completes.
    responding: Option<Pin<Box<F>>>,
    respond: SendResponse<Bytes>,
    /// Counts the call as pending until its response starts.
    underway: Option<Call>,
    sending: Option<BodyWriter<B>>,
}

impl<F, B> ResponseWriter<F, B>
where
    F: Future<Output = Response<B>>,
    B: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
{
    pub(crate) fn new(responding: F, respond: SendResponse<Bytes>, underway: Option<Call>) -> Self {
        Self {
            responding: Some(Box::pin(responding)),
            respond,
            underway,
            sending: None,
        }
    }

    fn advance(&mut self, context: &mut Context<'_>) -> Poll<Result<(), h2::Error>> {
        if let Some(responding) = &mut self.responding {
            let Poll::Ready(response) = responding.as_mut().poll(context) else {
                let reason = ready!(self.respond.poll_reset(context))?;
                return Poll::Ready(Err(reason.into()));
            };
            (self.responding, self.underway) = (None, None);
            let (head, body) = response.into_parts();
            let is_all = body.is_end_stream();
            let head = Response::from_parts(head, ());
            let stream = self.respond.send_response(head, is_all)?;
            self.sending = (!is_all).then(|| BodyWriter::new(stream, body));
        }
        match &mut self.sending {
            Some(sending) => sending.advance(context),
            None => Poll::Ready(Ok(())),
        }
    }
}

impl<F, B> Future for ResponseWriter<F, B>
where
    F: Future<Output = Response<B>>,
    B: Body<Data = Bytes, Error: Into<StdError>> + Unpin,
{
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if let Err(error) = ready!(self.advance(context)) {
            tracing::debug!(%error, "call failed");
        }
        Poll::Ready(())
    }
}

/// Writes a response body to its stream.
struct BodyWriter<B> {
    stream: SendStream<Bytes>,
    body: B,
    /// The next chunk to send.
    data: Option<Bytes>,
    is_first: bool,
}

impl<B: Body<Data = Bytes, Error: Into<StdError>> + Unpin> BodyWriter<B> {
    fn new(stream: SendStream<Bytes>, body: B) -> Self {
        Self {
            stream,
            body,
            data: None,
            is_first: true,
        }
    }

    fn advance(&mut self, context: &mut Context<'_>) -> Poll<Result<(), h2::Error>> {
        loop {
            if let Some(data) = &self.data {
                // Send the first chunk without waiting for capacity, since it is already in memory.
                if !self.is_first && !data.is_empty() {
                    ready!(self.poll_send_capacity(context))?;
                }
                let data = self.data.take().unwrap_or_default();
                let is_last = self.body.is_end_stream();
                self.stream.send_data(data, is_last)?;
                if is_last {
                    return Poll::Ready(Ok(()));
                }
                self.is_first = false;
            }
            let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(context) else {
                let reason = ready!(self.stream.poll_reset(context))?;
                return Poll::Ready(Err(reason.into()));
            };
            let frame = match frame {
                None => return Poll::Ready(self.stream.send_data(Bytes::new(), true)),
                Some(Ok(frame)) => frame,
                Some(Err(error)) => {
                    let error: StdError = error.into();
                    tracing::debug!(error, "response body failed");
                    self.stream.send_reset(Reason::INTERNAL_ERROR);
                    return Poll::Ready(Ok(()));
                }
            };
            match frame.into_data() {
                Ok(data) => self.data = Some(data),
                Err(frame) => {
                    let trailers = frame.into_trailers().unwrap_or_default();
                    return Poll::Ready(self.stream.send_trailers(trailers));
                }
            }
        }
    }

    /// Waits until the stream has send capacity.
    fn poll_send_capacity(&mut self, context: &mut Context<'_>) -> Poll<Result<(), h2::Error>> {
        self.stream.reserve_capacity(1);
        while self.stream.capacity() == 0 {
            let more = ready!(self.stream.poll_capacity(context)).transpose()?;
            more.ok_or(Reason::CANCEL)?;
        }
        Poll::Ready(Ok(()))
    }
}
