-- Changes a column that the documents use. Parameters: 1 product
update plain_product set price = price + 1 where id = ?
