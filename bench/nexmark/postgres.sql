-- The expected results of the Nexmark queries. A result with key columns in parentheses is a table, and any other is a stream.
-- Windows that contain an event from the time :closing on are still open, so they have no final result.

-- q0: Pass through
SELECT auction, bidder, price, date_time, extra FROM bid;

-- q1: Currency conversion
SELECT auction, bidder, 0.908 * price AS price, date_time, extra FROM bid;

-- q2: Selection
SELECT auction, price FROM bid WHERE auction % 123 = 0;

-- q3: Local item suggestion
SELECT p.name AS name, p.city AS city, p.state AS state, a.id AS auction
FROM auction a JOIN person p ON a.seller = p.id
WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA');

-- q4 (category): Average price for a category
SELECT category, AVG(price) AS average FROM (
  SELECT a.id AS id, a.category AS category, MAX(b.price) AS price
  FROM bid b JOIN auction a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires GROUP BY a.id, a.category) w
GROUP BY category;

-- q5 (starttime): Hot items
SELECT DISTINCT ON (starttime) date_time / 2000 * 2000 - hop AS starttime, auction, COUNT(*) AS num
FROM bid, generate_series(0, 8000, 2000) hop WHERE date_time < :closing GROUP BY 1, 2 ORDER BY starttime, num DESC, auction;

-- q6 (seller): Average selling price by seller
SELECT seller, AVG(price) AS average FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY seller ORDER BY expires DESC, id) AS n FROM (
    SELECT a.id AS id, a.seller AS seller, a.expires AS expires, MAX(b.price) AS price
    FROM bid b JOIN auction a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires GROUP BY a.id, a.seller, a.expires) w) r
WHERE n <= 10 GROUP BY seller;

-- q7 (slot): Highest bid
SELECT slot, auction, bidder, price, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY slot ORDER BY price DESC, date_time) AS n FROM (SELECT *, date_time / 10000 AS slot FROM bid) b) r
WHERE n = 1;

-- q8 (id): Monitor new users
SELECT p.id AS id, p.name AS name, p.date_time / 10000 AS slot, COUNT(*) AS auctions
FROM person p JOIN auction a ON p.id = a.seller
WHERE p.date_time / 10000 = a.date_time / 10000
GROUP BY p.id, p.name, p.date_time / 10000;

-- q9 (id): Winning bids
SELECT id, item_name, description, seller, category, bidder, price, bid_time FROM (
  SELECT a.id AS id, a.item_name AS item_name, a.description AS description, a.seller AS seller, a.category AS category, b.bidder AS bidder,
    b.price AS price, b.date_time AS bid_time, ROW_NUMBER() OVER (PARTITION BY a.id ORDER BY b.price DESC, b.date_time) AS n
  FROM bid b JOIN auction a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires) r
WHERE n = 1;

-- q10: Log with the day and the minute, to a topic instead of files
SELECT auction, bidder, price, date_time, extra, to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD') AS dt, to_char(to_timestamp(date_time / 1000), 'HH24:MI') AS hm FROM bid;

-- q11 (bidder, first_time): User sessions
SELECT bidder, MIN(date_time) AS first_time, MAX(date_time) AS last_time, COUNT(*) AS bids FROM (
  SELECT *, COUNT(*) FILTER (WHERE gap > 10000) OVER (PARTITION BY bidder ORDER BY date_time) AS session FROM (
    SELECT *, date_time - LAG(date_time) OVER (PARTITION BY bidder ORDER BY date_time) AS gap FROM bid WHERE date_time < :closing) g) s
GROUP BY bidder, session;

-- q13: Join with a side input
SELECT b.auction AS auction, b.bidder AS bidder, b.price AS price, b.date_time AS date_time, s.label AS label
FROM bid b JOIN side_input s ON b.auction % 10000 = s.id;

-- q14: Calculation
SELECT auction, bidder, 0.908 * price AS price, date_time, extra, CHAR_LENGTH(extra) - CHAR_LENGTH(REPLACE(extra, 'c', '')) AS c_count,
  CASE WHEN MOD(date_time / 3600000, 24) BETWEEN 8 AND 18 THEN 'day' WHEN MOD(date_time / 3600000, 24) BETWEEN 7 AND 19 THEN 'other' ELSE 'night' END AS time_type
FROM bid WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000;

-- q15 (dt): Bidding statistics
SELECT to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD') AS dt,
  COUNT(*) AS total_bids,
  COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
  COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
  COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
  COUNT(DISTINCT bidder) AS total_bidders,
  COUNT(DISTINCT bidder) FILTER (WHERE price < 10000) AS rank1_bidders,
  COUNT(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bidders,
  COUNT(DISTINCT bidder) FILTER (WHERE price >= 1000000) AS rank3_bidders,
  COUNT(DISTINCT auction) AS total_auctions,
  COUNT(DISTINCT auction) FILTER (WHERE price < 10000) AS rank1_auctions,
  COUNT(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_auctions,
  COUNT(DISTINCT auction) FILTER (WHERE price >= 1000000) AS rank3_auctions
FROM bid GROUP BY to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD');

-- q16 (channel, dt): Channel statistics
SELECT channel, to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD') AS dt, MAX(to_char(to_timestamp(date_time / 1000), 'HH24:MI')) AS last_minute,
  COUNT(*) AS total_bids,
  COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
  COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
  COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
  COUNT(DISTINCT bidder) AS total_bidders,
  COUNT(DISTINCT bidder) FILTER (WHERE price < 10000) AS rank1_bidders,
  COUNT(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bidders,
  COUNT(DISTINCT bidder) FILTER (WHERE price >= 1000000) AS rank3_bidders,
  COUNT(DISTINCT auction) AS total_auctions,
  COUNT(DISTINCT auction) FILTER (WHERE price < 10000) AS rank1_auctions,
  COUNT(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_auctions,
  COUNT(DISTINCT auction) FILTER (WHERE price >= 1000000) AS rank3_auctions
FROM bid GROUP BY channel, to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD');

-- q17 (auction, dt): Auction statistics
SELECT auction, to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD') AS dt,
  COUNT(*) AS total_bids,
  COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
  COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
  COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
  MIN(price) AS min_price, MAX(price) AS max_price, AVG(price) AS avg_price, SUM(price) AS sum_price
FROM bid GROUP BY auction, to_char(to_timestamp(date_time / 1000), 'YYYY-MM-DD');

-- q18 (bidder, auction): Last bid
SELECT bidder, auction, price, channel, url, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY bidder, auction ORDER BY date_time DESC) AS n FROM bid) r
WHERE n = 1;

-- q19 (auction, n): Top ten prices of each auction
SELECT auction, n, bidder, price, channel, url, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY auction ORDER BY price DESC, date_time) AS n FROM bid) r
WHERE n <= 10;

-- q20: Bids with their auction
SELECT b.auction AS auction, b.bidder AS bidder, b.price AS price, b.channel AS channel, b.url AS url, b.date_time AS date_time,
  a.item_name AS item_name, a.description AS description, a.seller AS seller, a.expires AS expires
FROM bid b JOIN auction a ON b.auction = a.id WHERE a.category = 10;

-- q21: Channel ID
SELECT auction, bidder, price, channel,
  CASE LOWER(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
    ELSE substring(url FROM '&channel_id=([^&]*)') END AS channel_id
FROM bid WHERE substring(url FROM '&channel_id=([^&]*)') IS NOT NULL OR LOWER(channel) IN ('apple', 'google', 'facebook', 'baidu');

-- q22: URL directories
SELECT auction, bidder, price, channel, split_part(url, '/', 4) AS dir1, split_part(url, '/', 5) AS dir2, split_part(url, '/', 6) AS dir3 FROM bid;
