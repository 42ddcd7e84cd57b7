-- Turns a reserved former name into an ordinary detached child.
-- Parameters: 1 former name
-- Writes: attachment · Locks: that row · Index: attachment_child_key
update ${schema}.attachment a
   set declared = a.declared - 'renamedTo'
 where a.child = ? and a.declared ->> 'renamedTo' is not null
