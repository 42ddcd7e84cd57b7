-- Changes a column that no document uses. Parameters: 1 product
update plain_product set stock = stock + 1 where id = ?
