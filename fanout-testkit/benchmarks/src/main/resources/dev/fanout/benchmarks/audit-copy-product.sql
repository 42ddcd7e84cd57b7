-- The projection's write. Parameters: 1 product
update product_copy c set document = v.document from product_search v where v.id = c.id and c.id = ?
