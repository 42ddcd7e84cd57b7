-- The key of a parked entity's group (see ParkedCause), as a bigint. Argument: the alias of its row in parked_entity.
(${argument}.cause_key # coalesce(${argument}.code_key, ${schema}.code_key(${argument}.cause)))
