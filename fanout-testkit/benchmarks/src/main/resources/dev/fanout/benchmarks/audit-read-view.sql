-- The expected side of the plain loop.
select id, document from product_search order by id
