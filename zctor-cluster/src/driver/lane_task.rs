//! The task of one lane: moves frames between the lane and its session, and payloads between the
//! session and the layer above.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use super::clock::Timer;
use super::shared::Registration;
use super::upper::Conversation;
use crate::link::{Lane, LinkError, Opening};
use crate::session::{End, Event, Session};

/// The bytes that one poll moves in each direction before other tasks have a turn.
const BUDGET: usize = 64 << 10;
/// The bytes of the budget that a frame costs beyond its length.
const FRAME_COST: usize = 256;

/// Opens a lane, and runs its session.
pub(super) async fn dial(registration: Registration, mut opening: Opening<Box<dyn Lane>>) {
    let (shared, commands) = (&registration.shared, &registration.commands);
    let opened = poll_fn(move |cx| {
        // Before the hello, the only command is the one to leave.
        if !commands.take(cx).is_empty() {
            return Poll::Ready(Err(End::Left));
        }
        opening.as_mut().poll(cx).map_err(End::Link)
    });
    let opened = shared
        .clock
        .system
        .timeout(shared.local.timing.handshake(), opened)
        .await;
    match opened.unwrap_or(Err(End::NoAnswer)) {
        Ok(lane) => LaneTask::new(registration, lane).await,
        Err(end) => registration.report(Event::Ended(end)),
    }
}

pub(super) struct LaneTask {
    session: Session,
    lane: Option<Box<dyn Lane>>,
    /// False once the sending direction is closed or broken.
    writable: bool,
    unflushed: bool,
    /// The error of the receiving direction, while the last frames are still being sent.
    read_error: Option<LinkError>,
    timer: Timer,
    conversation: Option<Box<dyn Conversation>>,
    /// Dropped last, so that the conversation has ended when the peer's name becomes free.
    registration: Registration,
}

impl LaneTask {
    pub(super) fn new(registration: Registration, lane: Box<dyn Lane>) -> Self {
        let shared = &registration.shared;
        Self {
            session: Session::new(shared.clock.now(), &shared.local, lane.certified_name()),
            lane: Some(lane),
            writable: true,
            unflushed: false,
            read_error: None,
            timer: Timer::default(),
            conversation: None,
            registration,
        }
    }

    fn now(&self) -> Duration {
        self.registration.shared.clock.now()
    }

    /// Passes each event to the layer above, and then to the membership.
    fn report_events(&mut self) {
        while let Some(event) = self.session.next_event() {
            match &event {
                Event::Up {
                    peer,
                    message_limit,
                } => {
                    let upper = &self.registration.upper;
                    self.conversation = Some(upper.joined(peer.clone(), *message_limit));
                }
                Event::Closing => {
                    if let Some(conversation) = &mut self.conversation {
                        conversation.closing();
                    }
                }
                Event::ShutsDown => {
                    if let Some(conversation) = &mut self.conversation {
                        conversation.shuts_down();
                    }
                }
                Event::Ended(end) => {
                    if let Some(conversation) = self.conversation.take() {
                        conversation.left(end.to_string());
                    }
                }
                _ => {}
            }
            self.registration.report(event);
        }
    }

    /// Reads until the lane is empty or the budget is spent. Ready if the lane has ended.
    fn read(&mut self, cx: &mut Context<'_>, lane: &mut dyn Lane) -> Poll<LinkError> {
        let mut spent = 0;
        while spent < BUDGET {
            let frame = match ready!(lane.poll_receive(cx)) {
                Ok(frame) => frame,
                Err(error) => return Poll::Ready(error),
            };
            spent += frame.len() + FRAME_COST;
            // The clock is read for each frame, since the process can be frozen between two.
            let now = self.now();
            let payload = self.session.receive(now, frame);
            // A first payload can also begin the conversation.
            self.report_events();
            if let Some(payload) = payload
                && let Some(conversation) = &mut self.conversation
                && let Err(reason) = conversation.received(&payload)
            {
                self.session.reject_payload(now, &reason);
                self.report_events();
            }
        }
        cx.waker().wake_by_ref();
        Poll::Pending
    }

    /// Writes the frames that are ready, with one flush. Ready if no more can ever be written.
    fn write(
        &mut self,
        cx: &mut Context<'_>,
        lane: &mut dyn Lane,
        now: Duration,
    ) -> Poll<Result<(), LinkError>> {
        let mut spent = 0;
        loop {
            if spent >= BUDGET {
                cx.waker().wake_by_ref();
                break;
            }
            self.pull_payload(cx, now);
            let Some(frame) = self.session.next_frame() else {
                if self.session.is_closing() {
                    return lane.poll_close(cx);
                }
                break;
            };
            if lane.poll_send(cx, frame)?.is_pending() {
                break;
            }
            spent += frame.len() + FRAME_COST;
            self.unflushed = true;
            self.session.frame_sent(now);
        }
        if self.unflushed {
            ready!(lane.poll_flush(cx))?;
            self.unflushed = false;
        }
        Poll::Pending
    }

    fn pull_payload(&mut self, cx: &mut Context<'_>, now: Duration) {
        if self.session.wants_payload()
            && let Some(conversation) = &mut self.conversation
        {
            match conversation.poll_payload(cx) {
                Poll::Ready(payload) => self.session.offer(now, Some(payload)),
                Poll::Pending => self.session.offer(now, None),
            }
            self.report_events();
        }
    }

    fn transfer(&mut self, cx: &mut Context<'_>, lane: &mut dyn Lane, now: Duration) {
        if self.read_error.is_none()
            && let Poll::Ready(error) = self.read(cx, lane)
        {
            self.read_error = Some(error);
        }
        let has_last_frames = self.session.is_closing();
        // After an error in sending, the lane still returns the peer's reason, and then an error.
        if self.writable && (self.read_error.is_none() || has_last_frames) {
            self.writable = self.write(cx, lane, now).is_pending();
        }
        if let Some(error) = self
            .read_error
            .take_if(|_| !(self.writable && has_last_frames))
        {
            self.session.link_ended(self.now(), error);
            self.report_events();
        }
    }
}

impl Future for LaneTask {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        let now = this.now();
        this.session.tick(now);
        // Commands that this poll causes wait for the next. So the first payloads of a session go
        // ahead of the list of peers, with which the peer's join returns.
        for command in this.registration.commands.take(cx) {
            this.session.command(now, command);
        }
        this.report_events();
        if let Some(mut lane) = this.lane.take().filter(|_| this.session.needs_lane()) {
            this.transfer(cx, &mut *lane, now);
            this.lane = this.session.needs_lane().then_some(lane);
        }
        let Some(deadline) = this.session.deadline() else {
            return Poll::Ready(());
        };
        this.timer
            .wake_by(cx, &this.registration.shared.clock, deadline);
        Poll::Pending
    }
}
