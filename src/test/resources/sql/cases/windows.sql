CREATE STREAM wn_clicks (who STRING KEY, page STRING) WITH (KAFKA_TOPIC = 'wn_clicks', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
> wn_clicks 1000 ana {"page": "a"}
> wn_clicks 9000 ana {"page": "b"}
> wn_clicks 11999 bo {"page": "c"}
> wn_clicks 5000 ana {"page": "d"}
> wn_clicks 12000 bo {"page": "e"}
> wn_clicks 6000 ana {"page": "late"}
> wn_clicks 60000 cy {"page": "f"}

-- Each record updates its window until the stream time reaches the window's end plus the grace period.
CREATE TABLE wn_counts AS SELECT who, COUNT(*) AS n, WINDOWEND AS until FROM wn_clicks
  WINDOW TUMBLING (SIZE 10 SECONDS, GRACE PERIOD 2 SECONDS) GROUP BY who;
SELECT *, ROWTIME FROM wn_counts EMIT CHANGES;
< ["ana",0,10000,1,10000,1000]
< ["ana",0,10000,2,10000,9000]
< ["bo",10000,20000,1,20000,11999]
< ["ana",0,10000,3,10000,9000]
< ["bo",10000,20000,2,20000,12000]
< ["cy",60000,70000,1,70000,60000]
SELECT n FROM wn_counts WHERE who = 'bo' AND WINDOWSTART = '1970-01-01T00:00:10';
< [2]
CREATE STREAM wn_changes (who STRING KEY, n BIGINT)
  WITH (KAFKA_TOPIC = 'WN_COUNTS', VALUE_FORMAT = 'JSON', WINDOW_TYPE = 'TUMBLING', WINDOW_SIZE = '10 SECONDS');
SELECT * FROM wn_changes WHERE n = 3;
< ["ana",0,10000,3]
CREATE TABLE wn_busy AS SELECT * FROM wn_counts WHERE n > 1;
SELECT who, WINDOWSTART, n FROM wn_busy;
~ ["ana",0,3]
~ ["bo",10000,2]

-- The default grace period is 24 hours.
SELECT WINDOWSTART, LATEST_BY_OFFSET(page) FROM wn_clicks WINDOW HOPPING (SIZE 10 SECONDS, ADVANCE BY 6 SECONDS)
  WHERE who = 'ana' GROUP BY who EMIT CHANGES;
< [0,"a"]
< [0,"b"]
< [6000,"b"]
< [0,"d"]
< [0,"late"]
< [6000,"late"]
SELECT who, WINDOWSTART, COUNT(*) FROM wn_clicks WINDOW TUMBLING (SIZE 10 SECONDS) GROUP BY who ORDER BY WINDOWSTART;
< ["ana",0,4]
< ["bo",10000,2]
< ["cy",60000,1]

-- EMIT FINAL returns each window once, when it closes.
SELECT who, WINDOWEND, COLLECT_LIST(page) FROM wn_clicks WINDOW TUMBLING (SIZE 10 SECONDS, GRACE PERIOD 2 SECONDS) GROUP BY who EMIT FINAL;
< ["ana",10000,["a","b","d"]]
< ["bo",20000,["c","e"]]
SELECT WINDOWSTART, WINDOWEND, COLLECT_LIST(page) FROM wn_clicks WINDOW HOPPING (SIZE 10 SECONDS, ADVANCE BY 5 SECONDS, GRACE PERIOD 30 SECONDS)
  WHERE who <> 'bo' GROUP BY who EMIT FINAL;
< [0,10000,["a","b","d","late"]]
< [5000,15000,["b","d","late"]]

-- A session ends at its last record. A record that extends or merges sessions deletes their old rows.
SELECT who, WINDOWSTART, WINDOWEND, COUNT(*), COLLECT_LIST(page) FROM wn_clicks WINDOW SESSION (4 SECONDS)
  WHERE who <> 'bo' GROUP BY who EMIT CHANGES;
< ["ana",1000,1000,1,["a"]]
< ["ana",9000,9000,1,["b"]]
< -["ana",1000,1000,null,null]
< -["ana",9000,9000,null,null]
< ["ana",1000,9000,3,["a","b","d"]]
< ["ana",1000,9000,4,["a","b","d","late"]]
< ["cy",60000,60000,1,["f"]]
CREATE TABLE wn_visits AS SELECT who, COUNT(*) AS n FROM wn_clicks WINDOW SESSION (3 SECONDS) GROUP BY who;
SELECT * FROM wn_visits;
~ ["ana",1000,1000,1]
~ ["ana",5000,9000,3]
~ ["bo",11999,12000,2]
~ ["cy",60000,60000,1]
SELECT who, WINDOWSTART, WINDOWEND, COUNT(*) FROM wn_clicks WINDOW SESSION (3 SECONDS) GROUP BY who;
~ ["ana",1000,1000,1]
~ ["ana",5000,9000,3]
~ ["bo",11999,12000,2]
~ ["cy",60000,60000,1]
SELECT who, WINDOWSTART, WINDOWEND, COUNT(*), LATEST_BY_OFFSET(page) FROM wn_clicks WINDOW SESSION (3 SECONDS, GRACE PERIOD 20 SECONDS) GROUP BY who EMIT FINAL;
< ["ana",1000,1000,1,"a"]
< ["ana",5000,9000,3,"late"]
< ["bo",11999,12000,2,"e"]

-- COUNT_DISTINCT has a state of its own for each call and window.
SELECT WINDOWSTART, COUNT_DISTINCT(who), COUNT_DISTINCT(LEN(page)), HISTOGRAM(who)['ana'] FROM wn_clicks
  WINDOW TUMBLING (SIZE 1 MINUTE) WHERE page <> 'b' AND page <> 'e' EMIT CHANGES;
< [0,1,1,1]
< [0,2,1,1]
< [0,2,1,2]
< [0,2,2,3]
< [60000,1,1,null]

-- The state of windows is restored from a savepoint.
CREATE STREAM wn_beats (who STRING KEY, n INT) WITH (KAFKA_TOPIC = 'wn_beats', PARTITIONS = 1, VALUE_FORMAT = 'JSON');
CREATE TABLE wn_kinds AS SELECT who, COUNT(*) AS n, COUNT_DISTINCT(n) AS kinds FROM wn_beats WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY who;
INSERT INTO wn_beats (ROWTIME, who, n) VALUES (1, 'ana', 7), (2, 'ana', 8);
SELECT n, kinds FROM wn_kinds;
< [2,2]
PAUSE ${query};
RESUME ${query};
INSERT INTO wn_beats (ROWTIME, who, n) VALUES (3, 'ana', 7);
-- The topic's earlier rows may have been compacted by now.
SELECT n, kinds FROM wn_kinds;
< [3,2]
