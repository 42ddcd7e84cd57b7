// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The module's one RabbitMQ node and its own epmd, in a temporary directory on free loopback ports. Both end with the
 * JVM. Uses the version that {@code .ci/install-packages} installs, or outside CI falls back to Debian's.
 * The property {@code fanout.rabbitmq.server} selects another start script.
 */
final class Broker {

    static final String HOST = "127.0.0.1";
    static final int MAX_MESSAGE_BYTES = 256 * 1024;
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final Path CONDA_SERVER = Path.of("/opt/fanout-test/rabbitmq/lib/rabbitmq/sbin/rabbitmq-server");
    private static final boolean IN_CI = "true".equals(System.getenv("CI"));
    private static final Path SERVER = Path.of(System.getProperty(
            "fanout.rabbitmq.server",
            IN_CI || Files.exists(CONDA_SERVER) ? CONDA_SERVER.toString() : "/usr/lib/rabbitmq/bin/rabbitmq-server"));

    /** Conda and Debian both install Erlang beside RabbitMQ. */
    private static final Path ERLANG = SERVER.resolve("../../../erlang/bin").normalize();

    static final String PASSWORD = "test-only";

    private static Broker shared;

    final int port = freePort();
    final int tlsPort = freePort();
    private final int distributionPort = freePort();
    private final int epmdPort = freePort();
    private final String cookie = UUID.randomUUID().toString();
    private final Path directory = Files.createTempDirectory("fanout-rabbitmq");

    /** Linux ends a process with the thread that started it, so this thread lives as long as the JVM. */
    private final ExecutorService launcher = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "rabbitmq-launcher");
        thread.setDaemon(true);
        return thread;
    });

    private final KeyStore keys;
    private final Process epmd;
    private volatile Process server;

    private Broker() throws Exception {
        keys = createCertificate();
        Files.writeString(directory.resolve("plugins"), "[].\n");
        Files.write(
                directory.resolve("rabbitmq.conf"),
                List.of(
                        "listeners.tcp.1 = " + HOST + ":" + port,
                        "listeners.ssl.1 = " + HOST + ":" + tlsPort,
                        "ssl_options.certfile = " + directory.resolve("server.pem"),
                        "ssl_options.keyfile = " + directory.resolve("server.pem"),
                        "max_message_size = " + MAX_MESSAGE_BYTES,
                        "disk_free_limit.absolute = 1MB"));
        epmd = launch("epmd.log", erlang("epmd"), "-address", HOST, "-port", "" + epmdPort);
        Runtime.getRuntime().addShutdownHook(new Thread(this::remove));
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), epmdPort).close());
    }

    /** Returns the running broker. Skips the test if RabbitMQ is not installed, except in CI. */
    static synchronized Broker shared() throws Exception {
        String missing = SERVER + " is missing: run .ci/install-packages";
        assumeTrue(Files.isExecutable(SERVER) || IN_CI, missing);
        assertThat(SERVER).as(missing).isExecutable();
        if (shared == null) {
            shared = new Broker();
        }
        shared.start();
        return shared;
    }

    /** Starts the node on its data, unless it is running. */
    void start() throws Exception {
        if (server != null && server.isAlive()) {
            return;
        }
        Path log = directory.resolve("server.log");
        server = launch("server.log", SERVER.toString());
        await().atMost(PATIENCE)
                .until(() -> !server.isAlive() || Files.readString(log).contains("Server startup complete"));
        assertThat(server.isAlive()).as(Files.readString(log)).isTrue();
    }

    /** Sends SIGKILL and waits for the exit. */
    void kill() {
        List<ProcessHandle> children = server.descendants().toList();
        server.destroyForcibly().onExit().join();
        children.forEach(ProcessHandle::destroyForcibly);
    }

    void memoryAlarm(boolean raised) throws Exception {
        call("vm_memory_monitor set_vm_memory_high_watermark [" + (raised ? "0" : "0.4") + "]");
        await().atMost(PATIENCE).until(() -> call("rabbit_alarm get_alarms []").contains("memory") == raised);
    }

    /** RabbitMQ 3 reads the first setting when it opens a channel, and 4 reads the second. */
    void maxMessageBytes(int bytes) throws Exception {
        call("application set_env [rabbit, max_message_size, " + bytes + "]");
        call("persistent_term put [max_message_size, " + bytes + "]");
    }

    /** Evaluates Erlang expressions on the node. Unlike the arguments of {@link #call}, they can contain binaries. */
    void evaluate(String expressions) throws Exception {
        Path script = Files.writeString(directory.resolve("script.erl"), expressions + "\n");
        assertThat(call("file eval [\"" + script + "\"]")).isEqualTo("ok");
    }

    /** Calls an Erlang function on the node. This is much faster than rabbitmqctl. */
    String call(String function) throws Exception {
        return run(erlang("erl_call"), "-address", HOST + ":" + distributionPort, "-c", cookie, "-R", "-a", function);
    }

    ConnectionFactory factory() {
        return factory(port);
    }

    static ConnectionFactory factory(int port) {
        ConnectionFactory factory = new ConnectionFactory();
        factory.setHost(HOST);
        factory.setPort(port);
        return factory;
    }

    Path keyStore() {
        return directory.resolve("server.p12");
    }

    String certificate() throws Exception {
        return pem("CERTIFICATE", keys.getCertificate("server").getEncoded());
    }

    /** Returns a context that trusts the broker's certificate. */
    SSLContext sslContext() throws Exception {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(keys);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    ConnectionFactory tlsFactory() throws Exception {
        ConnectionFactory factory = factory(tlsPort);
        factory.useSslProtocol(sslContext());
        factory.enableHostnameVerification();
        return factory;
    }

    interface Action<R> {
        R on(Channel channel) throws Exception;
    }

    <R> R admin(Action<R> action) throws Exception {
        try (Connection connection = factory().newConnection()) {
            return action.on(connection.createChannel());
        }
    }

    /** Declares a durable topic exchange, and binds a durable queue to it. */
    void bind(String exchange, String queue, Map<String, Object> arguments, String... keys) throws Exception {
        admin(channel -> {
            channel.exchangeDeclare(exchange, "topic", true);
            channel.queueDeclare(queue, true, false, false, arguments);
            for (String key : keys) {
                channel.queueBind(queue, exchange, key);
            }
            return null;
        });
    }

    /** Declares an exchange and a queue that takes all its messages, and returns the name of both. */
    String declare() throws Exception {
        String name = "test-" + UUID.randomUUID();
        bind(name, name, Map.of(), "#");
        return name;
    }

    /** Consumes the messages that a queue holds now. */
    List<Delivery> drain(String queue) throws Exception {
        return admin(channel -> {
            long count = channel.messageCount(queue);
            BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();
            List<Delivery> messages = new ArrayList<>();
            if (count > 0) {
                channel.basicConsume(queue, true, (tag, message) -> received.add(message), tag -> {});
            }
            while (messages.size() < count) {
                Delivery message = received.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                assertThat(message)
                        .as("message %d of %d", messages.size(), count)
                        .isNotNull();
                messages.add(message);
            }
            return messages;
        });
    }

    static String attribute(Delivery message, String name) {
        return String.valueOf(message.getProperties().getHeaders().get("cloudEvents_" + name));
    }

    /** Consumes a queue, and returns each message's entity id and version, such as {@code a1}. */
    List<String> drainNames(String queue) throws Exception {
        return drain(queue).stream()
                .map(message -> attribute(message, "subject") + attribute(message, "entityversion"))
                .toList();
    }

    private static String erlang(String program) {
        return Files.isExecutable(ERLANG.resolve(program))
                ? ERLANG.resolve(program).toString()
                : program;
    }

    private Process launch(String log, String... program) throws Exception {
        List<String> command = new ArrayList<>();
        if (new File("/usr/bin/setpriv").canExecute()) {
            command.addAll(List.of("/usr/bin/setpriv", "--pdeathsig", "KILL"));
        }
        command.addAll(List.of(program));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(log).toFile());
        Map<String, String> environment = builder.environment();
        environment.keySet().removeIf(name -> name.startsWith("RABBITMQ_") || name.startsWith("ERL_"));
        environment.put("PATH", ERLANG + File.pathSeparator + environment.get("PATH"));
        environment.put("HOME", directory.toString());
        environment.put("ERL_EPMD_ADDRESS", HOST);
        environment.put("ERL_EPMD_PORT", "" + epmdPort);
        // These also reach the short-lived node with which RabbitMQ would start an epmd.
        environment.put("ERL_AFLAGS", "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}");
        environment.put("RABBITMQ_NODENAME", "rabbit@localhost");
        environment.put("RABBITMQ_DIST_PORT", "" + distributionPort);
        environment.put(
                "RABBITMQ_CONF_ENV_FILE", directory.resolve("absent.conf").toString());
        environment.put(
                "RABBITMQ_CONFIG_FILE", directory.resolve("rabbitmq.conf").toString());
        environment.put("RABBITMQ_CONFIG_FILES", directory.resolve("absent.d").toString());
        environment.put(
                "RABBITMQ_ADVANCED_CONFIG_FILE",
                directory.resolve("absent.config").toString());
        environment.put(
                "RABBITMQ_ENABLED_PLUGINS_FILE", directory.resolve("plugins").toString());
        environment.put("RABBITMQ_MNESIA_BASE", directory.resolve("data").toString());
        environment.put("RABBITMQ_LOG_BASE", directory.toString());
        environment.put("RABBITMQ_LOGS", "-");
        // Makes the script replace itself with the node, so that the process id is the node's.
        environment.put("RABBITMQ_ALLOW_INPUT", "true");
        environment.put("RABBITMQ_SCHEDULER_BIND_TYPE", "u");
        environment.put("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-noinput +S 2:2 -setcookie " + cookie);
        return launcher.submit(builder::start).get();
    }

    private KeyStore createCertificate() throws Exception {
        File file = keyStore().toFile();
        run(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                "server",
                "-keyalg",
                "RSA",
                "-dname",
                "CN=broker",
                "-ext",
                "san=ip:" + HOST,
                "-storepass",
                PASSWORD,
                "-keystore",
                file.getPath());
        KeyStore store = KeyStore.getInstance(file, PASSWORD.toCharArray());
        Files.writeString(
                directory.resolve("server.pem"),
                pem("CERTIFICATE", store.getCertificate("server").getEncoded())
                        + pem(
                                "PRIVATE KEY",
                                store.getKey("server", PASSWORD.toCharArray()).getEncoded()));
        return store;
    }

    private static String pem(String label, byte[] content) {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n";
    }

    private static String run(String... command) throws Exception {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private void remove() {
        if (server != null) {
            kill();
        }
        epmd.destroyForcibly().onExit().join();
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
