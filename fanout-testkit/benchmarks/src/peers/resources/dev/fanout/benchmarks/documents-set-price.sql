-- Parameters: 1 price, 2 product
update product set price = ? where id = ?
