-- Reads the attachments whose unread records retention may remove now.
-- Parameters: none
-- Reads: attachment, rebuild (small) · Locks: nothing
with recursive ${include:dropping-children}
select d.no from dropping d
