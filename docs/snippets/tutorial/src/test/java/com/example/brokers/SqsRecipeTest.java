// SPDX-License-Identifier: Apache-2.0
package com.example.brokers;

import static org.assertj.core.api.Assertions.assertThat;
import static software.amazon.awssdk.services.sqs.model.MessageSystemAttributeName.MESSAGE_GROUP_ID;

import com.example.support.InstalledServer;
import dev.fanout.AsyncSink;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;
import software.amazon.awssdk.services.sqs.model.Message;
import software.amazon.awssdk.services.sqs.model.QueueAttributeName;

/** Runs the recipe for SQS against moto, a stand-in for AWS, on a loopback port. Its outage is a missing queue. */
class SqsRecipeTest extends BrokerRecipe {

    private InstalledServer moto;
    private SqsAsyncClient sqs;
    private String queueUrl;

    @BeforeEach
    void startMoto(@TempDir Path directory) throws IOException {
        String program = InstalledServer.program("moto_server", "/opt/fanout-test/moto/bin");
        String port = Integer.toString(InstalledServer.freePort());
        ProcessBuilder command = new ProcessBuilder(program, "--host", "127.0.0.1", "--port", port);
        // Neither moto nor the client may look for an account, a region or a proxy.
        command.environment().clear();
        command.environment().putAll(Map.of("HOME", directory.toString(), "AWS_EC2_METADATA_DISABLED", "true"));
        moto = new InstalledServer(command, directory.resolve("log"), "Running on");
        sqs = SqsAsyncClient.builder()
                .endpointOverride(URI.create("http://127.0.0.1:" + port))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("test", "test")))
                .defaultsMode(DefaultsMode.LEGACY)
                .overrideConfiguration(client ->
                        client.defaultProfileFile(ProfileFile.aggregator().build()))
                .httpClientBuilder(NettyNioAsyncHttpClient.builder()
                        .proxyConfiguration(ProxyConfiguration.builder()
                                .useSystemPropertyValues(false)
                                .useEnvironmentVariableValues(false)
                                .build()))
                .build();
        repairQueue();
    }

    @AfterEach
    void stopMoto() {
        if (sqs != null) {
            sqs.close();
        }
        if (moto != null) {
            moto.close();
        }
    }

    @Override
    SpringApplicationBuilder withRecipe(SpringApplicationBuilder application) {
        return application
                .sources(OrdersToSqs.class)
                .properties("orders.queue-url=" + queueUrl)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("sqs", sqs));
    }

    @Override
    void breakQueue() {
        sqs.deleteQueue(queue -> queue.queueUrl(queueUrl)).join();
    }

    @Override
    void repairQueue() {
        queueUrl = sqs.createQueue(queue ->
                        queue.queueName("orders.fifo").attributes(Map.of(QueueAttributeName.FIFO_QUEUE, "true")))
                .join()
                .queueUrl();
    }

    @Override
    void send(ApplicationContext application, Event event) {
        assertThat(application.getBean(AsyncSink.class).apply(event).acknowledged())
                .isTrue();
    }

    @Override
    List<Received> receive() {
        List<Received> messages = new ArrayList<>();
        for (List<Message> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
            for (Message message : batch) {
                String group = message.attributes().get(MESSAGE_GROUP_ID);
                assertThat(group).matches("\\p{Graph}{1,128}");
                messages.add(new Received(
                        attribute(message, "eventId"),
                        attribute(message, "type"),
                        new EntityRef(
                                attribute(message, "tenant"),
                                attribute(message, "entityType"),
                                attribute(message, "entityId")),
                        Boolean.parseBoolean(attribute(message, "deleted")),
                        attribute(message, "headers"),
                        group,
                        message.body()));
                sqs.deleteMessage(request -> request.queueUrl(queueUrl).receiptHandle(message.receiptHandle()))
                        .join();
            }
        }
        return messages;
    }

    private List<Message> nextBatch() {
        return sqs.receiveMessage(request -> request.queueUrl(queueUrl)
                        .maxNumberOfMessages(10)
                        .messageAttributeNames("All")
                        .messageSystemAttributeNames(MESSAGE_GROUP_ID))
                .join()
                .messages();
    }

    private static String attribute(Message message, String name) {
        return message.messageAttributes().get(name).stringValue();
    }
}
