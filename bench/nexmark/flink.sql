-- The Nexmark queries in plain Flink SQL. The column ts is the event time. COALESCE only declares that a key is not NULL.

-- q0
SELECT auction, bidder, price, date_time, extra FROM bid;

-- q1
SELECT auction, bidder, 0.908 * price AS price, date_time, extra FROM bid;

-- q2
SELECT auction, price FROM bid WHERE auction % 123 = 0;

-- q3
SELECT p.name AS name, p.city AS city, p.state AS state, a.id AS auction
FROM auction a JOIN person p ON a.seller = p.id
WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA');

-- q4
SELECT category, AVG(CAST(price AS DOUBLE)) AS average FROM (
  SELECT a.id AS id, a.category AS category, MAX(b.price) AS price
  FROM bid b JOIN auction a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires GROUP BY a.id, a.category) w
GROUP BY category;

-- q5
SELECT TIMESTAMPDIFF(SECOND, TIMESTAMP '1970-01-01 00:00:00', window_start) * CAST(1000 AS BIGINT) AS starttime, auction, num FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY num DESC, auction) AS n FROM (
    SELECT window_start, window_end, auction, COUNT(*) AS num
    FROM HOP(TABLE bid, DESCRIPTOR(ts), INTERVAL '2' SECOND, INTERVAL '10' SECOND) GROUP BY window_start, window_end, auction))
WHERE n = 1;

-- q6
SELECT seller, AVG(CAST(price AS DOUBLE)) AS average FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY seller ORDER BY expires DESC, id) AS n FROM (
    SELECT a.id AS id, a.seller AS seller, a.expires AS expires, MAX(b.price) AS price
    FROM bid b JOIN auction a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires GROUP BY a.id, a.seller, a.expires) w) r
WHERE n <= 10 GROUP BY seller;

-- q7
SELECT slot, auction, bidder, price, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY slot ORDER BY price DESC, date_time) AS n FROM (SELECT *, date_time / 10000 AS slot FROM bid) b) r
WHERE n = 1;

-- q8
SELECT p.id AS id, p.name AS name, p.date_time / 10000 AS slot, COUNT(*) AS auctions
FROM person p JOIN auction a ON p.id = a.seller
WHERE p.date_time / 10000 = a.date_time / 10000
  AND a.ts BETWEEN p.ts - INTERVAL '10' SECOND AND p.ts + INTERVAL '10' SECOND
GROUP BY p.id, p.name, p.date_time / 10000;

-- q9
SELECT id, item_name, description, seller, category, bidder, price, bid_time FROM (
  SELECT a.id AS id, a.item_name AS item_name, a.description AS description, a.seller AS seller, a.category AS category, b.bidder AS bidder,
    b.price AS price, b.date_time AS bid_time, ROW_NUMBER() OVER (PARTITION BY a.id ORDER BY b.price DESC, b.date_time) AS n
  FROM bid b JOIN auction a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires) r
WHERE n = 1;

-- q10
SELECT auction, bidder, price, date_time, extra, COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '') AS dt, DATE_FORMAT(ts, 'HH:mm') AS hm FROM bid;

-- q11
SELECT bidder, MIN(date_time) AS first_time, MAX(date_time) AS last_time, COUNT(*) AS bids
FROM SESSION(TABLE bid PARTITION BY bidder, DESCRIPTOR(ts), INTERVAL '10' SECOND) GROUP BY bidder, window_start, window_end;

-- q13
SELECT b.auction AS auction, b.bidder AS bidder, b.price AS price, b.date_time AS date_time, s.label AS label
FROM bid b JOIN side_input s ON b.auction % 10000 = s.id;

-- q14
SELECT auction, bidder, 0.908 * price AS price, date_time, extra, CHAR_LENGTH(extra) - CHAR_LENGTH(REPLACE(extra, 'c', '')) AS c_count,
  CASE WHEN MOD(date_time / 3600000, 24) BETWEEN 8 AND 18 THEN 'day' WHEN MOD(date_time / 3600000, 24) BETWEEN 7 AND 19 THEN 'other' ELSE 'night' END AS time_type
FROM bid WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000;

-- q15
SELECT COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '') AS dt,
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
FROM bid GROUP BY COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '');

-- q16
SELECT channel, COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '') AS dt, MAX(DATE_FORMAT(ts, 'HH:mm')) AS last_minute,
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
FROM bid GROUP BY channel, COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '');

-- q17
SELECT auction, COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '') AS dt,
  COUNT(*) AS total_bids,
  COUNT(*) FILTER (WHERE price < 10000) AS rank1_bids,
  COUNT(*) FILTER (WHERE price >= 10000 AND price < 1000000) AS rank2_bids,
  COUNT(*) FILTER (WHERE price >= 1000000) AS rank3_bids,
  MIN(price) AS min_price, MAX(price) AS max_price, AVG(CAST(price AS DOUBLE)) AS avg_price, SUM(price) AS sum_price
FROM bid GROUP BY auction, COALESCE(DATE_FORMAT(ts, 'yyyy-MM-dd'), '');

-- q18
SELECT bidder, auction, price, channel, url, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY bidder, auction ORDER BY ts DESC) AS n FROM bid) r
WHERE n = 1;

-- q19
SELECT auction, n, bidder, price, channel, url, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY auction ORDER BY price DESC, date_time) AS n FROM bid) r
WHERE n <= 10;

-- q20
SELECT b.auction AS auction, b.bidder AS bidder, b.price AS price, b.channel AS channel, b.url AS url, b.date_time AS date_time,
  a.item_name AS item_name, a.description AS description, a.seller AS seller, a.expires AS expires
FROM bid b JOIN auction a ON b.auction = a.id WHERE a.category = 10;

-- q21
SELECT auction, bidder, price, channel,
  CASE LOWER(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
    ELSE REGEXP_EXTRACT(url, '&channel_id=([^&]*)', 1) END AS channel_id
FROM bid WHERE REGEXP_EXTRACT(url, '&channel_id=([^&]*)', 1) IS NOT NULL OR LOWER(channel) IN ('apple', 'google', 'facebook', 'baidu');

-- q22
SELECT auction, bidder, price, channel, SPLIT_INDEX(url, '/', 3) AS dir1, SPLIT_INDEX(url, '/', 4) AS dir2, SPLIT_INDEX(url, '/', 5) AS dir3 FROM bid;
