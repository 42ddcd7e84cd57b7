-- Changes a column that no document uses. Parameters: 1 product
update product set stock = stock + 1 where id = ?
