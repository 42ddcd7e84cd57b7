-- Reads the attachments that need an order across entities.
-- Reads: attachment (small, full scan) · Locks: nothing
select a.no from ${schema}.attachment a where a.keeps_order
