-- Partitions: the hash of an entity, and its partition in each set of a repartitioned stream.

-- The hash of PartitionFunction: 64-bit FNV-1a, then the MurmurHash3 finalizer. It is part of the stored format and can never change.
--
-- bigint multiplication fails on overflow, but a left shift wraps. The FNV prime is 2^40 + 435, so the loop multiplies the low 40 bits and
-- the high 24 bits separately, in one expression per byte. Each pass multiplies and then mixes in the next byte; an added zero byte
-- completes the last round. The finalizer's two multiplications use numeric, reduced to the signed 64-bit range.
create or replace function ${schema}.partition_hash(p_key bytea) returns bigint
language plpgsql immutable strict parallel safe as $$
declare
    bytes bytea := p_key || pg_catalog.decode('00', 'hex');
    h     bigint := (-3750763034362895579) # pg_catalog.get_byte(bytes, 0);
begin
    for i in 1 .. pg_catalog.octet_length(p_key) loop
        h := ((((h >> 40) * 435 + (h & 16777215) + (((h & 1099511627775) * 435) >> 40)) << 40)
              | (((h & 1099511627775) * 435) & 1099511627775)) # pg_catalog.get_byte(bytes, i);
    end loop;
    h := (((h # ((h >> 33) & 2147483647)) + 18446744073709551616) * 18397679294719823053 + 9223372036854775808)
         % 18446744073709551616 - 9223372036854775808;
    h := (((h # ((h >> 33) & 2147483647)) + 18446744073709551616) * 14181476777654086739 + 9223372036854775808)
         % 18446744073709551616 - 9223372036854775808;
    return h # ((h >> 33) & 2147483647);
end
$$;

-- Returns an entity's partition: the unsigned remainder of its hash. p_partitioner is a value of stream.partitioner.
-- One SQL expression without STRICT or SET, so that the planner inlines it. The same holds for the next two functions.
create or replace function ${schema}.hash_partition(p_partitioner text, p_partitions integer, p_tenant text, p_type text, p_id text) returns integer
language sql stable parallel safe as $$
    select ((${schema}.partition_hash(case p_partitioner
                when 'entity-1' then pg_catalog.convert_to(p_tenant, 'UTF8') || pg_catalog.decode('00', 'hex')
                                  || pg_catalog.convert_to(p_type, 'UTF8') || pg_catalog.decode('00', 'hex')
                                  || pg_catalog.convert_to(p_id, 'UTF8')
                when 'tenant-1' then pg_catalog.convert_to(p_tenant, 'UTF8')
             end) + 18446744073709551616) % 18446744073709551616 % p_partitions)::integer
$$;

-- Returns the lowest partition of a set. The set after the current one starts at the number of partitions.
create or replace function ${schema}.set_start(p_stream ${schema}.stream, p_set integer) returns integer
language plpgsql immutable strict as $$
declare
    v_start integer := 0;
begin
    if p_set > pg_catalog.cardinality(p_stream.sealed_sets) then
        return p_stream.partitions;
    end if;
    for i in 1 .. p_set loop
        v_start := v_start + p_stream.sealed_sets[i];
    end loop;
    return v_start;
end
$$;

-- Returns the number of partitions that a stream publishes to.
create or replace function ${schema}.current_set_size(p_stream ${schema}.stream) returns integer
language sql immutable as $$
    select p_stream.partitions - ${schema}.set_start(p_stream, pg_catalog.cardinality(p_stream.sealed_sets))
$$;

-- Returns an entity's partition in a set, like PartitionFunction.
create or replace function ${schema}.set_partition(p_stream ${schema}.stream, p_set integer, p_tenant text, p_type text, p_id text) returns integer
language plpgsql stable strict as $$
declare
    v_start integer := ${schema}.set_start(p_stream, p_set);
begin
    return v_start + ${schema}.hash_partition(
        p_stream.partitioner, ${schema}.set_start(p_stream, p_set + 1) - v_start, p_tenant, p_type, p_id);
end
$$;

-- Returns the value of outbox.partition for an entity's events. For a stream that was never repartitioned, that is the partition.
-- Otherwise it is size * 65536 + the hash's remainder by that size, where size is that of the set that the writer knows (OutboxPartition).
create or replace function ${schema}.append_partition(p_stream ${schema}.stream, p_tenant text, p_type text, p_id text) returns integer
language sql stable as $$
    select case when p_stream.sealed_sets = '{}'
        then ${schema}.hash_partition(p_stream.partitioner, p_stream.partitions, p_tenant, p_type, p_id)
        else ${schema}.current_set_size(p_stream) * 65536
             + ${schema}.hash_partition(p_stream.partitioner, ${schema}.current_set_size(p_stream), p_tenant, p_type, p_id)
    end
$$;

-- Returns the partition of an outbox row in its stream's current set. The hash is slow, so it is computed again only if the row does not
-- name the size of that set: the row was written before a repartition, with an outdated layout, or by an earlier release.
-- Returns 0 if the stream or the event no longer exists.
create or replace function ${schema}.reroute(p_stream integer, p_partition integer, p_event_seq bigint) returns integer
language plpgsql stable strict as $$
declare
    v_stream ${schema}.stream;
    v_size   integer;
    v_entity record;
begin
    select * into v_stream from ${schema}.stream s where s.no = p_stream;
    v_size := ${schema}.current_set_size(v_stream);
    if p_partition / 65536 = v_size then
        return v_stream.partitions - v_size + p_partition % 65536;
    end if;
    select n.tenant, n.type, n.id into v_entity
      from ${schema}.event v
     cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = v.entity_no limit 1) n
     where v.seq = p_event_seq;
    return coalesce(
        v_stream.partitions - v_size + ${schema}.hash_partition(v_stream.partitioner, v_size, v_entity.tenant, v_entity.type, v_entity.id), 0);
end
$$;

-- Returns the partition to which an outbox row is published. It reads no table for a stream that was never repartitioned, unless the row
-- was written with a layout that a restore has undone.
-- p_repartitioned lists the lane's repartitioned streams.
-- MUST stay one SQL expression without STRICT or SET, so that the planner inlines it.
create or replace function ${schema}.published_partition(p_stream integer, p_partition integer, p_event_seq bigint, p_repartitioned integer[])
returns integer language sql stable as $$
    select case when p_partition >= 65536 or p_stream = any (p_repartitioned)
        then ${schema}.reroute(p_stream, p_partition, p_event_seq)
        else p_partition
    end
$$;
