// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.rabbitmq.client.ConnectionFactory;
import dev.fanout.Event;
import io.netty.handler.ssl.SslContextBuilder;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RabbitSinkBuilderTest {

    private final ConnectionFactory factory = new ConnectionFactory();
    private final RabbitSink.Builder builder = RabbitSink.builder(factory, "shop");

    @Test
    void invalid_options_are_refused() {
        String tooLong = "ä".repeat(128);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RabbitSink.builder(factory, tooLong))
                .withMessageContaining("exchange is too long");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder.routingKeys(Event::type, tooLong))
                .withMessageContaining("routing key is too long");
        assertThatIllegalArgumentException().isThrownBy(() -> builder.routingKeys(Event::type));
        assertThatIllegalArgumentException().isThrownBy(() -> builder.addresses(List.of()));
        assertThatIllegalArgumentException().isThrownBy(() -> builder.source(""));
        assertThatIllegalArgumentException().isThrownBy(() -> builder.timeout(Duration.ZERO));
    }

    @Test
    void the_factory_is_not_changed() {
        builder.build().close();

        assertThat(factory.isAutomaticRecoveryEnabled()).isTrue();
        assertThat(factory.getConnectionTimeout()).isEqualTo(ConnectionFactory.DEFAULT_CONNECTION_TIMEOUT);
    }

    @Test
    void tls_that_is_configured_for_netty_only_is_refused() throws Exception {
        factory.netty().sslContext(SslContextBuilder.forClient().build());

        assertThatIllegalArgumentException().isThrownBy(builder::build).withMessageContaining("call useSslProtocol");
    }
}
