-- Parameters: 1 schema · 2 table · 3 function · 4 marker · 5 number of triggers
select ${schema}.document_trigger_fault(?, ?, ?, ?, ?)
