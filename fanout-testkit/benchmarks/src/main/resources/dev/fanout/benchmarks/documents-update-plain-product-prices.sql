-- Changes a column that the documents use, in all products of the first brand.
update plain_product set price = price + 1 where brand_id = 1
