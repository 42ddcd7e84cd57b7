// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** A KRaft broker in a JVM of its own, on loopback. It enforces ACLs, and creates no topics automatically. */
final class Broker implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private static Broker shared;

    private final Path directory;
    private final int port;
    private Process process;
    private Admin admin;

    private Broker(String... settings) throws IOException {
        directory = Files.createTempDirectory("fanout-kafka");
        InetAddress loopback = InetAddress.getLoopbackAddress();
        int controllerPort;
        try (ServerSocket first = new ServerSocket(0, 1, loopback);
                ServerSocket second = new ServerSocket(0, 1, loopback)) {
            port = first.getLocalPort();
            controllerPort = second.getLocalPort();
        }
        Files.writeString(
                directory.resolve("server.properties"),
                """
                process.roles=broker,controller
                node.id=1
                listeners=PLAINTEXT://127.0.0.1:%1$d,CONTROLLER://127.0.0.1:%2$d
                controller.listener.names=CONTROLLER
                controller.quorum.voters=1@127.0.0.1:%2$d
                log.dirs=%3$s
                auto.create.topics.enable=false
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
                allow.everyone.if.no.acl.found=true
                offsets.topic.replication.factor=1
                offsets.topic.num.partitions=1
                transaction.state.log.replication.factor=1
                transaction.state.log.min.isr=1
                transaction.state.log.num.partitions=1
                group.initial.rebalance.delay.ms=0
                group.min.session.timeout.ms=1000
                broker.heartbeat.interval.ms=500
                broker.session.timeout.ms=4000
                log.cleaner.dedupe.buffer.size=2097152
                log.cleaner.backoff.ms=500
                num.network.threads=2
                num.io.threads=2
                """.formatted(
                                        port,
                                        controllerPort,
                                        directory.resolve("data").toString().replace('\\', '/'))
                        + String.join("\n", settings));
    }

    /** Returns the running broker that the tests of this JVM share. Do not close it. */
    static synchronized Broker shared() {
        if (shared == null) {
            shared = start();
            Runtime.getRuntime().addShutdownHook(new Thread(shared::close));
        } else if (!shared.process.isAlive()) {
            shared.restart();
        }
        return shared;
    }

    /** Starts a broker of its own. Each setting is a line of {@code server.properties}, and overrides the default. */
    static Broker start(String... settings) {
        try {
            Broker broker = new Broker(settings);
            broker.restart();
            return broker;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    String bootstrapServers() {
        return "127.0.0.1:" + port;
    }

    Map<String, Object> clientSettings() {
        return Map.of("bootstrap.servers", bootstrapServers());
    }

    /** Returns a client that is valid until the broker is killed. */
    Admin admin() {
        return admin;
    }

    /** Sends SIGKILL and waits for the process to end. */
    void kill() {
        process.destroyForcibly().onExit().join();
        admin.close(Duration.ZERO);
    }

    /** Starts the broker on the same port and data, and waits until it serves clients. */
    void restart() {
        if (process != null) {
            kill();
        }
        Path log = directory.resolve("broker.log");
        try {
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx320m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Main.class.getName(),
                            directory.toString())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        admin = Admin.create(clientSettings());
        await().atMost(PATIENCE).until(() -> {
            if (!process.isAlive()) {
                throw new IllegalStateException("the broker has ended:\n" + Files.readString(log));
            }
            return Files.readString(log).contains(Main.STARTED);
        });
    }

    /** Creates a topic with a new name. */
    String createTopic(int partitions) {
        return createTopic("topic-" + UUID.randomUUID(), partitions);
    }

    String createTopic(String name, int partitions) {
        return createTopic(name, partitions, Map.of());
    }

    /** Creates a topic, and waits until its partitions have a leader. */
    String createTopic(String name, int partitions, Map<String, String> settings) {
        join(admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1).configs(settings)))
                .all());
        awaitLeaders(name, partitions);
        return name;
    }

    void awaitLeaders(String name, int partitions) {
        Map<TopicPartition, OffsetSpec> ends = IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(name, partition))
                .collect(Collectors.toMap(Function.identity(), partition -> OffsetSpec.latest()));
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .ignoreExceptions()
                .until(() -> join(admin.listOffsets(ends).all()).size() == partitions);
    }

    AclBinding deny(String topic, AclOperation operation) {
        return deny(ResourceType.TOPIC, topic, operation);
    }

    /** Denies one operation, allows all others, and waits until the broker enforces that. */
    AclBinding deny(ResourceType type, String name, AclOperation operation) {
        ResourcePattern resource = new ResourcePattern(type, name, PatternType.LITERAL);
        AclBinding rest = new AclBinding(
                resource, new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW));
        AclBinding denial =
                new AclBinding(resource, new AccessControlEntry("User:*", "*", operation, AclPermissionType.DENY));
        join(admin.createAcls(List.of(rest, denial)).all());
        await().atMost(PATIENCE).until(() -> isEnforced(denial));
        return denial;
    }

    void remove(AclBinding acl) {
        join(admin.deleteAcls(List.of(acl.toFilter())).all());
        await().atMost(PATIENCE).until(() -> !isEnforced(acl));
    }

    private boolean isEnforced(AclBinding acl) {
        return !join(admin.describeAcls(acl.toFilter()).values()).isEmpty();
    }

    /** Reads all that a topic holds, in offset order within each partition. */
    List<ConsumerRecord<byte[], byte[]>> read(String topic) {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer()) {
            List<TopicPartition> partitions = consumer.partitionsFor(topic).stream()
                    .map(partition -> new TopicPartition(topic, partition.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            while (partitions.stream().anyMatch(partition -> consumer.position(partition) < ends.get(partition))) {
                if (System.nanoTime() - deadline > 0) {
                    throw new AssertionError("could not read " + topic + " to its end");
                }
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
            }
            return records;
        }
    }

    /** Creates a consumer without a group. */
    KafkaConsumer<byte[], byte[]> consumer() {
        return new KafkaConsumer<>(
                Map.of("bootstrap.servers", bootstrapServers(), "fetch.max.wait.ms", 20),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }

    static <V> V join(KafkaFuture<V> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    @Override
    public void close() {
        kill();
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Formats the storage if necessary, and runs the broker until the parent's end closes standard input. */
    static final class Main {

        static final String STARTED = "The broker has started.";

        private Main() {}

        public static void main(String[] args) throws IOException {
            Thread server = new Thread(() -> serve(Path.of(args[0])));
            server.setUncaughtExceptionHandler((thread, failure) -> {
                failure.printStackTrace();
                Runtime.getRuntime().halt(1);
            });
            server.start();
            try {
                System.in.transferTo(OutputStream.nullOutputStream());
            } finally {
                Runtime.getRuntime().halt(0);
            }
        }

        private static void serve(Path directory) {
            String file = directory.resolve("server.properties").toString();
            if (!Files.exists(directory.resolve("data/meta.properties"))) {
                kafka.tools.StorageTool.execute(
                        new String[] {"format", "--cluster-id=" + Uuid.randomUuid(), "-c", file}, System.out);
            }
            new kafka.server.KafkaRaftServer(
                            kafka.server.KafkaConfig.fromProps(kafka.Kafka.getPropsFromArgs(new String[] {file})),
                            org.apache.kafka.common.utils.Time.SYSTEM)
                    .startup();
            System.out.println(STARTED);
        }
    }
}
