-- Records keys under one name. An assignment costs less than PERFORM, which starts the executor.
        if ${condition} then
            v_ready := ${schema}.document_changed('${definition}', ${name}, ${keys});
        end if;
