-- Changes a column that the documents use. Parameters: 1 product
update product set price = price + 1 where id = ?
