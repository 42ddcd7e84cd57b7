-- The stored side of the plain loop.
select id, document from product_copy order by id
