// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KeyLayoutTest {

    private static final List<String> PARTS =
            List.of("a", "a:a", ":", "%3A", "%253A", "%", "{a}", "%7Ba%7D", "*", "[a]", "\\", "é 😀");

    @Test
    void a_plain_key_is_readable() {
        assertThat(new KeyLayout("shop:assets").key(EntityRef.of("asset", "42")))
                .isEqualTo("shop:assets:default:asset:42");
    }

    @Test
    void keys_never_collide_and_have_no_hash_tag() {
        Set<String> keys = new HashSet<>();
        for (String name : PARTS) {
            KeyLayout layout = new KeyLayout(name);
            for (String tenant : PARTS) {
                for (String type : PARTS) {
                    for (String id : PARTS) {
                        EntityRef entity = new EntityRef(tenant, type, id);
                        String key = layout.key(entity);
                        assertThat(keys.add(key)).as(key).isTrue();
                        assertThat(key).doesNotContain("{");
                        assertThat(layout.entity(key)).isEqualTo(entity);
                    }
                }
            }
        }
    }

    @Test
    void other_keys_have_no_entity() {
        assertThat(List.of("b:t:y:i", "a:t:y", "a:x:t:y:i", "a:t::i", "a:t:y:%41", "a:t:y:{i}"))
                .allMatch(key -> new KeyLayout("a").entity(key) == null);
    }
}
