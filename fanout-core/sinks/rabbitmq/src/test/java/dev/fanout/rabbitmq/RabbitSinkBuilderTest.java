// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.rabbitmq.client.ConnectionFactory;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.testkit.Events;
import io.netty.handler.ssl.SslContextBuilder;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLContext;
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
    void tls_without_the_host_name_check_is_an_outage() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            factory.setHost(Broker.HOST);
            factory.setPort(server.getLocalPort());
            factory.setSocketFactory(SSLContext.getDefault().getSocketFactory());
            factory.setSocketConfigurator(socket -> {});
            try (RabbitSink sink = builder.build()) {
                assertThat(sink.apply(Events.of(EntityRef.of("order", "a"), 1, "order.placed", "x")))
                        .isInstanceOfSatisfying(
                                Outcome.Failed.class,
                                failed -> assertThat(failed.cause())
                                        .isInstanceOf(OutageException.class)
                                        .hasMessageContaining("enableHostnameVerification()"));
            }
        }
    }

    @Test
    void tls_that_is_configured_for_netty_only_is_refused() throws Exception {
        factory.netty().sslContext(SslContextBuilder.forClient().build());

        assertThatIllegalArgumentException().isThrownBy(builder::build).withMessageContaining("call useSslProtocol");
    }
}
