"""More clients of the example bank, which check each read and each call that has no idempotency key."""

import random
import uuid
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from typing import NamedTuple

from bank_clients import REFUSED, Load, Response, Service
from kv_harness import spawn

# With three nodes, the chance that one of them has none of these keys is 4 in a billion.
METERS = 48
# The deposits that one sheet takes. Each needs two bits of the balance.
LINES = 30


@dataclass
class Meter:
    """An account that only gets deposits of 1 cent, so its balance is known within two bounds."""

    name: str
    # The deposits that have been sent.
    sent: int = 0
    # The highest balance in any answer.
    seen: int = 0
    replies: set[int] = field(default_factory=set)


class Visit(NamedTuple):
    """A request to a meter, and the lowest balance that its answer may have."""

    meter: Meter
    method: str
    path: str
    id: str
    least: int


@dataclass
class Sheet:
    """An account whose deposit number n has 4^n cents, so its balance shows how often each was applied."""

    name: str
    responses: list[Response] = field(default_factory=list)


def times_allowed(response: Response) -> tuple[int, ...]:
    """Returns how often a call without an idempotency key may have been applied."""
    if response.status == 200:
        return (1,)
    if response == REFUSED or "has not applied it" in response.body:
        return (0,)
    return 0, 1


class AuditedLoad(Load):
    """Adds clients of meters, and clients of sheets, which have no idempotency keys and never retry."""

    def __init__(self, bank: Service, pause: float) -> None:
        super().__init__(bank, 4, pause)
        self.meters = [Meter(f"meter{number}") for number in range(METERS)]
        self.sheets: list[Sheet] = []
        self.sheet_numbers = count()
        for _ in range(2):
            self.clients.append(self.visit_any_meter)
            # Several sheets, so that the client has keys on each node.
            self.clients.append(partial(self.call_once, [self.new_sheet() for _ in range(6)]))

    def plan_visit(self, meter: Meter, writes: bool) -> Visit:
        path = f"/accounts/{meter.name}"
        with self.lock:
            if not writes:
                return Visit(meter, "GET", path, "", meter.seen)
            meter.sent += 1
            return Visit(meter, "POST", f"{path}/deposit/1", str(uuid.uuid4()), meter.seen + 1)

    def make_visit(self, visit: Visit, first: Response = REFUSED) -> None:
        """Sends the request, unless `first` answers it, and checks that the answer is linearizable."""
        response = first if first.is_answer() else self.send(visit.method, visit.path, visit.id)
        meter, what = visit.meter, f"{visit.method} {visit.path} got {response}"
        with self.lock:
            if response.status != 200:
                self.problems.append(what)
                return
            cents = int(response.body)
            if not visit.least <= cents <= meter.sent:
                self.problems.append(f"{what}, and not {visit.least} to {meter.sent}")
            meter.seen = max(meter.seen, cents)
            if visit.id:
                if cents in meter.replies:
                    self.problems.append(f"{what}, as did another deposit")
                meter.replies.add(cents)
        self.count("deposits to meters" if visit.id else "reads")

    def visit_any_meter(self) -> None:
        self.make_visit(self.plan_visit(random.choice(self.meters), random.random() < 0.3))

    def visit_all_meters(self, writes: bool = True) -> None:
        """Sends a request to each meter at the same time, and waits for all answers."""
        threads = [spawn(self.make_visit, self.plan_visit(it, writes)) for it in self.meters]
        self.wait_until("all keys answer", lambda: not any(it.is_alive() for it in threads))

    def new_sheet(self) -> Sheet:
        sheet = Sheet(f"sheet{next(self.sheet_numbers)}")
        self.sheets.append(sheet)
        return sheet

    def call_once(self, sheets: list[Sheet]) -> None:
        index = random.randrange(len(sheets))
        if len(sheets[index].responses) == LINES:
            sheets[index] = self.new_sheet()
        sheet = sheets[index]
        path = f"/accounts/{sheet.name}/deposit/{4 ** len(sheet.responses)}"
        response = self.bank.request("POST", path)
        sheet.responses.append(response)
        if response.status == 200:
            self.check_sheet(sheet, int(response.body))
        elif response.is_answer():
            self.problems.append(f"{path} got {response}")
        self.count("calls without a key" + ("" if response.status == 200 else " that failed"))

    def check_sheet(self, sheet: Sheet, cents: int) -> None:
        for line, response in enumerate(sheet.responses):
            if (times := cents // 4**line % 4) not in times_allowed(response):
                self.problems.append(
                    f"call {line} of {sheet.name} got {response}, and was applied {times} times"
                )
        if cents >= 4 ** len(sheet.responses):
            self.problems.append(f"{sheet.name} has {cents} cents, which is more than was sent")

    def all_balances(self, stored: dict[str, int]) -> dict[str, int]:
        """Returns each balance after `stop`. `stored` decides only the calls of unknown outcome."""
        for sheet in self.sheets:
            self.check_sheet(sheet, stored.get(sheet.name, 0))
        self.check_health()
        sheets = {it.name: stored.get(it.name, 0) for it in self.sheets}
        return self.balances() | sheets | {it.name: it.sent for it in self.meters}
