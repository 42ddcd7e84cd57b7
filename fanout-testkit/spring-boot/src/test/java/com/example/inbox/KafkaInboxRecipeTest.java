// SPDX-License-Identifier: Apache-2.0
package com.example.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import kafka.Kafka;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import kafka.tools.StorageTool;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.kafka.core.KafkaTemplate;

/** Feeds the inbox from a real broker on loopback. */
@FanoutTest
@Tag("long")
class KafkaInboxRecipeTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @FanoutEvent(type = "order.paid", entity = "order", id = "orderId")
    record Payment(String orderId, long cents) {}

    @EnableAutoConfiguration
    static class Application {
        final List<Payment> payments = new CopyOnWriteArrayList<>();

        @FanoutHandler("balances")
        void add(Payment payment) {
            payments.add(payment);
        }
    }

    @Test
    void a_repeated_record_is_stored_once_and_none_is_skipped_while_appends_fail(
            TestDatabase database, @TempDir Path directory) throws IOException {
        database.reset();
        String address;
        int controllerPort;
        try (var broker = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var controller = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            address = "127.0.0.1:" + broker.getLocalPort();
            controllerPort = controller.getLocalPort();
        }
        KafkaRaftServer broker = startBroker(directory, address, controllerPort);
        try (var application = new SpringApplicationBuilder(Application.class, PaymentListener.class)
                .run(
                        "--spring.config.name=none",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--spring.kafka.bootstrap-servers=" + address,
                        "--spring.kafka.consumer.auto-offset-reset=earliest",
                        "--logging.level.kafka=warn",
                        "--logging.level.org.apache.kafka=warn")) {
            // Spring Kafka's default would skip the first record after ten of these failures.
            database.execute("""
                    create sequence fanout.appends;
                    create function fanout.fail() returns trigger language plpgsql as $$
                    begin
                      if nextval('fanout.appends') <= 11 then raise 'the disk is full'; end if;
                      return new;
                    end $$;
                    create trigger fail before insert on fanout.event for each row execute function fanout.fail()""");
            @SuppressWarnings("unchecked")
            KafkaTemplate<String, String> kafka = application.getBean(KafkaTemplate.class);
            send(kafka, "first", 1);
            send(kafka, "second", 2);
            send(kafka, "second", 2);
            send(kafka, "third", 3);

            List<Payment> payments = application.getBean(Application.class).payments;
            await().atMost(TIMEOUT).until(() -> payments.contains(new Payment("7", 3)));
            assertThat(payments).extracting(Payment::cents).containsExactly(1L, 2L, 3L);
        } finally {
            broker.shutdown();
            broker.awaitShutdown();
        }
    }

    private static void send(KafkaTemplate<String, String> kafka, String messageId, long cents) {
        var payment = new ProducerRecord<>("payments", "7", "{\"orderId\": \"7\", \"cents\": " + cents + "}");
        payment.headers().add("ce_id", messageId.getBytes(UTF_8));
        kafka.send(payment).join();
    }

    private static KafkaRaftServer startBroker(Path home, String address, int controllerPort) throws IOException {
        String settings = Files.writeString(home.resolve("server.properties"), """
                process.roles=broker,controller
                node.id=1
                listeners=PLAINTEXT://%1$s,CONTROLLER://127.0.0.1:%2$d
                controller.listener.names=CONTROLLER
                controller.quorum.voters=1@127.0.0.1:%2$d
                log.dirs=%3$s
                log.cleaner.dedupe.buffer.size=2097152
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=1
                group.initial.rebalance.delay.ms=0
                """.formatted(
                        address, controllerPort, home.resolve("data").toString().replace('\\', '/')))
                .toString();
        StorageTool.execute(new String[] {"format", "--cluster-id=" + Uuid.randomUuid(), "-c", settings}, System.out);
        var broker = new KafkaRaftServer(
                KafkaConfig.fromProps(Kafka.getPropsFromArgs(new String[] {settings})), Time.SYSTEM);
        broker.startup();
        return broker;
    }
}
