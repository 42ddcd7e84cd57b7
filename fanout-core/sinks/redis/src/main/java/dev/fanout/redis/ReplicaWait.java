// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import dev.fanout.OutageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import redis.clients.jedis.AbstractPipeline;
import redis.clients.jedis.Response;

/** Sends writes and WAIT in one pipeline, because WAIT covers only the writes of its own connection. */
record ReplicaWait(int replicas, Duration timeout) {

    /**
     * Sends the calls, and waits on each master that they reach.
     *
     * @param writes the number of leading calls that must succeed or have their key refused; otherwise nothing is confirmed
     * @return one reply per call
     * @throws OutageException if too few replicas confirm in time, or the server refuses to wait
     */
    List<Client.Reply<Object>> send(Client client, List<Script.Call> calls, int writes) throws InterruptedException {
        List<Function<AbstractPipeline, Response<?>>> commands = new ArrayList<>();
        Map<Object, byte[]> keyByMaster = new HashMap<>();
        for (Script.Call call : calls) {
            commands.add(call::addTo);
            keyByMaster.putIfAbsent(client.master(call.key()), call.key());
        }
        for (byte[] key : keyByMaster.values()) {
            commands.add(pipeline -> pipeline.waitReplicas(key, replicas, timeout.toMillis()));
        }
        List<Client.Reply<Object>> replies = client.pipeline(commands, (pipeline, command) -> command.apply(pipeline));
        List<Client.Reply<Object>> ofCalls = replies.subList(0, calls.size());
        if (BatchWriter.allAnswered(ofCalls.subList(0, writes))) {
            replies.subList(calls.size(), replies.size()).forEach(reply -> requireConfirmed(client, reply));
        }
        return ofCalls;
    }

    private void requireConfirmed(Client client, Client.Reply<Object> reply) {
        if (reply.value() instanceof Long confirmed && confirmed >= replicas) {
            return;
        }
        // The address may have moved to a replica that was promoted.
        client.reconnect();
        RuntimeException failure = reply.failure();
        throw new OutageException(
                failure != null
                        ? "cannot wait for the replicas of Redis (" + failure.getMessage()
                                + "): the account needs the command WAIT, and the server must be a master"
                        : "cannot write to Redis: " + reply.value() + " of " + replicas + " replicas confirmed within "
                                + timeout.toMillis() + " ms; restore the replicas, or change waitForReplicas",
                failure);
    }
}
