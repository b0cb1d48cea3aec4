-- The Nexmark queries in Milena's dialect. auctions and side_input are tables, and the other sources are streams.

-- q0
SELECT auction, bidder, price, date_time, extra FROM bid;

-- q1
SELECT auction, bidder, 0.908 * price AS price, date_time, extra FROM bid;

-- q2
SELECT auction, price FROM bid WHERE auction % 123 = 0;

-- q3
SELECT p.name AS name, p.city AS city, p.state AS state, a.id AS auction
FROM auction a JOIN person p WITHIN 1 DAY GRACE PERIOD 4 SECONDS ON a.seller = p.id
WHERE a.category = 10 AND p.state IN ('OR', 'ID', 'CA');

-- q4
SELECT category, AVG(price) AS average FROM (
  SELECT a.id AS id, a.category AS category, MAX(b.price) AS price
  FROM bid b JOIN auctions a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires GROUP BY a.id, a.category) w
GROUP BY category;

-- q5
SELECT starttime, auction, num FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY starttime ORDER BY num DESC, auction) AS n FROM (
    SELECT WINDOWSTART AS starttime, auction, COUNT(*) AS num
    FROM bid WINDOW HOPPING (SIZE 10 SECONDS, ADVANCE BY 2 SECONDS, GRACE PERIOD 4 SECONDS) GROUP BY auction EMIT FINAL))
WHERE n = 1;

-- q6
SELECT seller, AVG(price) AS average FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY seller ORDER BY expires DESC, id) AS n FROM (
    SELECT a.id AS id, a.seller AS seller, a.expires AS expires, MAX(b.price) AS price
    FROM bid b JOIN auctions a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires GROUP BY a.id, a.seller, a.expires) w) r
WHERE n <= 10 GROUP BY seller;

-- q7
SELECT slot, auction, bidder, price, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY slot ORDER BY price DESC, date_time) AS n FROM (SELECT *, date_time / 10000 AS slot FROM bid) b) r
WHERE n = 1;

-- q8
SELECT p.id AS id, p.name AS name, p.date_time / 10000 AS slot, COUNT(*) AS auctions
FROM person p JOIN auction a WITHIN 10 SECONDS GRACE PERIOD 4 SECONDS ON p.id = a.seller
WHERE p.date_time / 10000 = a.date_time / 10000
GROUP BY p.id, p.name, p.date_time / 10000;

-- q9
SELECT id, item_name, description, seller, category, bidder, price, bid_time FROM (
  SELECT a.id AS id, a.item_name AS item_name, a.description AS description, a.seller AS seller, a.category AS category, b.bidder AS bidder,
    b.price AS price, b.date_time AS bid_time, ROW_NUMBER() OVER (PARTITION BY a.id ORDER BY b.price DESC, b.date_time) AS n
  FROM bid b JOIN auctions a ON b.auction = a.id WHERE b.date_time BETWEEN a.date_time AND a.expires) r
WHERE n = 1;

-- q10
SELECT auction, bidder, price, date_time, extra, FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd') AS dt, FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'HH:mm') AS hm FROM bid;

-- q11
SELECT bidder, MIN(date_time) AS first_time, MAX(date_time) AS last_time, COUNT(*) AS bids
FROM bid WINDOW SESSION (10 SECONDS, GRACE PERIOD 4 SECONDS) GROUP BY bidder EMIT FINAL;

-- q13
SELECT b.auction AS auction, b.bidder AS bidder, b.price AS price, b.date_time AS date_time, s.label AS label
FROM bid b JOIN side_input s ON b.auction % 10000 = s.id;

-- q14
SELECT auction, bidder, 0.908 * price AS price, date_time, extra, LEN(extra) - LEN(REPLACE(extra, 'c', '')) AS c_count,
  CASE WHEN date_time / 3600000 % 24 BETWEEN 8 AND 18 THEN 'day' WHEN date_time / 3600000 % 24 BETWEEN 7 AND 19 THEN 'other' ELSE 'night' END AS time_type
FROM bid WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000;

-- q15
SELECT FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd') AS dt,
  COUNT(*) AS total_bids,
  COUNT(CASE WHEN price < 10000 THEN 1 END) AS rank1_bids,
  COUNT(CASE WHEN price >= 10000 AND price < 1000000 THEN 1 END) AS rank2_bids,
  COUNT(CASE WHEN price >= 1000000 THEN 1 END) AS rank3_bids,
  COUNT(DISTINCT bidder) AS total_bidders,
  COUNT(DISTINCT CASE WHEN price < 10000 THEN bidder END) AS rank1_bidders,
  COUNT(DISTINCT CASE WHEN price >= 10000 AND price < 1000000 THEN bidder END) AS rank2_bidders,
  COUNT(DISTINCT CASE WHEN price >= 1000000 THEN bidder END) AS rank3_bidders,
  COUNT(DISTINCT auction) AS total_auctions,
  COUNT(DISTINCT CASE WHEN price < 10000 THEN auction END) AS rank1_auctions,
  COUNT(DISTINCT CASE WHEN price >= 10000 AND price < 1000000 THEN auction END) AS rank2_auctions,
  COUNT(DISTINCT CASE WHEN price >= 1000000 THEN auction END) AS rank3_auctions
FROM bid GROUP BY FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd');

-- q16
SELECT channel, FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd') AS dt, MAX(FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'HH:mm')) AS last_minute,
  COUNT(*) AS total_bids,
  COUNT(CASE WHEN price < 10000 THEN 1 END) AS rank1_bids,
  COUNT(CASE WHEN price >= 10000 AND price < 1000000 THEN 1 END) AS rank2_bids,
  COUNT(CASE WHEN price >= 1000000 THEN 1 END) AS rank3_bids,
  COUNT(DISTINCT bidder) AS total_bidders,
  COUNT(DISTINCT CASE WHEN price < 10000 THEN bidder END) AS rank1_bidders,
  COUNT(DISTINCT CASE WHEN price >= 10000 AND price < 1000000 THEN bidder END) AS rank2_bidders,
  COUNT(DISTINCT CASE WHEN price >= 1000000 THEN bidder END) AS rank3_bidders,
  COUNT(DISTINCT auction) AS total_auctions,
  COUNT(DISTINCT CASE WHEN price < 10000 THEN auction END) AS rank1_auctions,
  COUNT(DISTINCT CASE WHEN price >= 10000 AND price < 1000000 THEN auction END) AS rank2_auctions,
  COUNT(DISTINCT CASE WHEN price >= 1000000 THEN auction END) AS rank3_auctions
FROM bid GROUP BY channel, FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd');

-- q17
SELECT auction, FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd') AS dt,
  COUNT(*) AS total_bids,
  COUNT(CASE WHEN price < 10000 THEN 1 END) AS rank1_bids,
  COUNT(CASE WHEN price >= 10000 AND price < 1000000 THEN 1 END) AS rank2_bids,
  COUNT(CASE WHEN price >= 1000000 THEN 1 END) AS rank3_bids,
  MIN(price) AS min_price, MAX(price) AS max_price, AVG(price) AS avg_price, SUM(price) AS sum_price
FROM bid GROUP BY auction, FORMAT_TIMESTAMP(FROM_UNIXTIME(date_time), 'yyyy-MM-dd');

-- q18
SELECT bidder, auction, price, channel, url, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY bidder, auction ORDER BY ROWTIME DESC) AS n FROM bid) r
WHERE n = 1;

-- q19
SELECT auction, n, bidder, price, channel, url, date_time, extra FROM (
  SELECT *, ROW_NUMBER() OVER (PARTITION BY auction ORDER BY price DESC, date_time) AS n FROM bid) r
WHERE n <= 10;

-- q20
SELECT b.auction AS auction, b.bidder AS bidder, b.price AS price, b.channel AS channel, b.url AS url, b.date_time AS date_time,
  a.item_name AS item_name, a.description AS description, a.seller AS seller, a.expires AS expires
FROM bid b JOIN auction a WITHIN 1 DAY GRACE PERIOD 4 SECONDS ON b.auction = a.id WHERE a.category = 10;

-- q21
SELECT auction, bidder, price, channel,
  CASE LCASE(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
    ELSE REGEXP_EXTRACT('&channel_id=([^&]*)', url, 1) END AS channel_id
FROM bid WHERE REGEXP_EXTRACT('&channel_id=([^&]*)', url, 1) IS NOT NULL OR LCASE(channel) IN ('apple', 'google', 'facebook', 'baidu');

-- q22
SELECT auction, bidder, price, channel, SPLIT(url, '/')[4] AS dir1, SPLIT(url, '/')[5] AS dir2, SPLIT(url, '/')[6] AS dir3 FROM bid;
