// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.internal.store.Store;
import dev.fanout.testkit.AppendRecorder;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SortedBatchTest {

    @Test
    @SuppressWarnings("unchecked")
    void a_store_without_extensions_receives_a_sorted_batch() {
        AppendRecorder<String> recorder = AppendRecorder.create();
        Store<String> plain = (Store<String>) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Store.class},
                (proxy, method, arguments) ->
                        method.getName().equals("extension") ? Optional.empty() : method.invoke(recorder, arguments));
        List<Append> batch = Stream.of("b", "b", "a")
                .map(id -> Append.to("asset", id).event("saved", 0))
                .toList();

        try (Fanout<String> fanout =
                Fanout.builder(plain).stream("assets", s -> s.entities("asset")).build()) {
            assertThat(fanout.append("tx", batch)).map(Appended::version).containsExactly(1L, 2L, 1L);
            assertThat(recorder.events()).map(event -> event.entity().id()).containsExactly("a", "b", "b");
        }
    }
}
