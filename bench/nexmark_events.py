"""Generates the events of Nexmark's auction house from a seed, in the proportions of the benchmark's public description."""
import random
from collections.abc import Iterator
from typing import Any

Event = dict[str, Any]

PERSON, AUCTION, BID, SIDE_INPUT = 'person', 'auction', 'bid', 'side_input'
COLUMNS = {
    PERSON: 'id BIGINT, name VARCHAR, email VARCHAR, credit_card VARCHAR, city VARCHAR, state VARCHAR, date_time BIGINT, extra VARCHAR',
    AUCTION: 'id BIGINT, item_name VARCHAR, description VARCHAR, initial_bid BIGINT, reserve BIGINT, date_time BIGINT, expires BIGINT, '
             'seller BIGINT, category BIGINT, extra VARCHAR',
    BID: 'auction BIGINT, bidder BIGINT, price BIGINT, channel VARCHAR, url VARCHAR, date_time BIGINT, extra VARCHAR',
    SIDE_INPUT: 'id BIGINT, label VARCHAR'}

ROUND, AUCTIONS_PER_ROUND = 50, 3  # one person, three auctions and 46 bids
START_MS = 1_767_225_600_000  # Each event takes one millisecond, so no two have the same time.
CLOSING_DELAY_MS = 3_600_000
FIRST_ID, ACTIVE_PERSONS, OPEN_AUCTIONS, HOT_RANGE, ID_LEAD = 1000, 1000, 100, 100, 10
SIDE_INPUT_ROWS = 10_000
STATES = 'AZ', 'CA', 'ID', 'OR', 'WA', 'WY'
CITIES = 'Phoenix', 'Los Angeles', 'San Francisco', 'Boise', 'Portland', 'Bend', 'Redmond', 'Seattle', 'Kent', 'Cheyenne'
HOT_CHANNELS = 'Google', 'Facebook', 'Baidu', 'Apple'


def generate(seed: int, count: int, closing_rounds: int) -> Iterator[tuple[str, Event]]:
    """Yields each event with its kind. The closing rounds follow an hour later, so that they close the windows of all other events."""
    source = _Source(seed)
    for row in range(SIDE_INPUT_ROWS):
        yield SIDE_INPUT, {'id': row, 'label': f'label-{row}'}
    for number in range(count + closing_rounds * ROUND):
        yield source.event(number, START_MS + number + (CLOSING_DELAY_MS if number >= count else 0))


def closing_time_ms(count: int) -> int:
    return START_MS + count + CLOSING_DELAY_MS


class _Source:
    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)

    def event(self, number: int, time_ms: int) -> tuple[str, Event]:
        persons, position = divmod(number, ROUND)
        auctions = persons * AUCTIONS_PER_ROUND + min(position, AUCTIONS_PER_ROUND) - 1
        if position == 0:
            return PERSON, self._person(persons, time_ms)
        if position <= AUCTIONS_PER_ROUND:
            return AUCTION, self._auction(auctions, persons, time_ms)
        return BID, self._bid(auctions, persons, time_ms)

    def _text(self, length: int) -> str:
        return self._random.randbytes(length // 2).hex()

    def _price(self) -> int:
        return round(10 ** (6 * self._random.random()) * 100)

    def _pick(self, last: int, recent: int, hot_share: float) -> int:
        """Returns the current favorite, or else one of the recent IDs or of the next few."""
        if self._random.random() < hot_share:
            return FIRST_ID + last // HOT_RANGE * HOT_RANGE
        return FIRST_ID + self._random.randint(max(0, last - recent), last + ID_LEAD)

    def _person(self, number: int, time_ms: int) -> Event:
        return {'id': FIRST_ID + number, 'name': f'person-{number}', 'email': f'{self._text(8)}@example.com', 'credit_card': self._text(16),
                'city': self._random.choice(CITIES), 'state': self._random.choice(STATES), 'date_time': time_ms, 'extra': self._text(130)}

    def _auction(self, number: int, last_person: int, time_ms: int) -> Event:
        initial_bid = self._price()
        duration_ms = 1 + self._random.randrange(2 * OPEN_AUCTIONS * ROUND // AUCTIONS_PER_ROUND)
        return {'id': FIRST_ID + number, 'item_name': self._text(20), 'description': self._text(100), 'initial_bid': initial_bid,
                'reserve': initial_bid + self._price(), 'date_time': time_ms, 'expires': time_ms + duration_ms,
                'seller': self._pick(last_person, ACTIVE_PERSONS, 0.75), 'category': self._random.randint(10, 14), 'extra': self._text(320)}

    def _bid(self, last_auction: int, last_person: int, time_ms: int) -> Event:
        url = f'https://example.com/{self._text(4)}/{self._text(4)}/{self._text(4)}/item.htm?query=1'
        if self._random.random() < 0.5:
            channel = self._random.choice(HOT_CHANNELS)
        else:
            number = self._random.randrange(10_000)
            channel, url = f'channel-{number}', f'{url}&channel_id={number}' if number % 10 else url
        return {'auction': self._pick(last_auction, OPEN_AUCTIONS, 0.5), 'bidder': self._pick(last_person, ACTIVE_PERSONS, 0.75),
                'price': self._price(), 'channel': channel, 'url': url, 'date_time': time_ms, 'extra': self._text(68)}
