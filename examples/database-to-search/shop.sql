CREATE DATABASE shop CHARACTER SET utf8mb4;
USE shop;

CREATE TABLE products (
  id        BINARY(16) PRIMARY KEY DEFAULT (UNHEX(REPLACE(UUID(), '-', ''))),
  prod_name VARCHAR(200) NOT NULL,
  price     DECIMAL(10, 2) NOT NULL,
  released  VARCHAR(20) DEFAULT '2026-01-31'  -- text here and a date in the index, which refuses what is none
);
INSERT INTO products (prod_name, price) SELECT CONCAT('Product ', seq), seq + 0.99 FROM seq_1_to_500;

-- What Debezium needs, beside a server with log_bin and binlog_format=ROW.
CREATE USER debezium IDENTIFIED BY 'SHOP_PASSWORD';
GRANT SELECT, RELOAD, SHOW DATABASES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO debezium;
