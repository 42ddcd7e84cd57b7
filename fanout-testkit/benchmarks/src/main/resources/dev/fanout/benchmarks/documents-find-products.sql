-- The lookup from brands to documents. Parameters: 1 brands
select id from product where brand_id = any(?)
