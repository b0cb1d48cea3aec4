-- The paid orders of each country. Updates and deletes in either table change the result.
CREATE TABLE revenue AS
  SELECT c.country, COUNT(*) AS orders, SUM(o.total) AS total
  FROM `db.public.orders` o JOIN `db.public.customers` c ON o.customer_id = c.id
  WHERE o.status = 'paid'
  GROUP BY c.country;
