-- Turns a job whose condition fails into a complete refresh.
-- Parameters: 1 whether it may still append unchanged documents · 2 job
update ${schema}.document_job set condition = null, keys = null, error = null, force = force and ? where no = ?
