CREATE TABLE customers (id int PRIMARY KEY, name text NOT NULL, country text NOT NULL);
CREATE TABLE orders (
  id          bigint PRIMARY KEY,
  customer_id int NOT NULL,
  status      text NOT NULL DEFAULT 'paid',
  total       numeric(12, 2) NOT NULL,
  rate        numeric,
  placed      timestamptz NOT NULL DEFAULT now()
);

INSERT INTO customers VALUES (1, 'Customer 1', 'Portugal'), (2, 'Customer 2', 'Sweden'), (3, 'Customer 3', 'Portugal');
INSERT INTO orders (id, customer_id, total, rate) VALUES (1, 1, 10.00, 1), (2, 2, 20.00, 1 / 11.5), (3, 3, 30.00, 1);
