-- Whether the handler of the attachment given as the argument has used timers, also under a former name. False if it is self-gated.
(${argument}.kind <> 'SELF_GATED'
 and exists (select from ${schema}.timer_caller c
              where c.child = any (${argument}.child || array(select f.child from ${schema}.attachment f
                                                               where f.declared ->> 'renamedTo' = ${argument}.child))))
