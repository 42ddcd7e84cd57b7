-- Reads all documents.
select id, document from product_search
