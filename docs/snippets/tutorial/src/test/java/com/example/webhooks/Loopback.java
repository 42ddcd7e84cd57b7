// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.ssl.SSLContexts;
import org.springframework.boot.http.client.HttpComponentsHttpClientBuilder;
import org.springframework.boot.http.client.InetAddressFilter;

/** Keeps the sender on the loopback interface: a resolver that looks nothing up, and a certificate for one name. */
final class Loopback {

    static final String HOST = "hooks.customer.test";
    static final InetAddress ADDRESS = InetAddress.getLoopbackAddress();

    /** Answers every name with the loopback address. */
    static final DnsResolver DNS = resolver(ADDRESS);

    /** Has a self-signed certificate for {@link #HOST}, and trusts only that. */
    static final SSLContext TLS = selfSigned();

    static final InetAddressFilter ALLOWED = WebhookClient.PUBLIC.or(ADDRESS.getHostAddress());

    private Loopback() {}

    /** Returns the recipe's client, with loopback allowed explicitly. */
    static WebhookClient client() {
        return client(DNS, ALLOWED, TLS);
    }

    static WebhookClient client(DnsResolver dns, InetAddressFilter allowed, SSLContext tls) {
        var builder = new HttpComponentsHttpClientBuilder()
                .withDnsResolver(dns)
                .withTlsSocketStrategyFactory(_ -> new DefaultClientTlsStrategy(tls));
        return new WebhookClient(builder, allowed);
    }

    static ServerSocket listen() throws IOException {
        return TLS.getServerSocketFactory().createServerSocket(0, 50, ADDRESS);
    }

    static URI url(int port, String path) {
        return URI.create("https://" + HOST + ":" + port + "/" + path);
    }

    static DnsResolver resolver(InetAddress... answer) {
        return new DnsResolver() {
            @Override
            public InetAddress[] resolve(String host) {
                return answer.clone();
            }

            @Override
            public String resolveCanonicalHostname(String host) throws UnknownHostException {
                throw new UnknownHostException(host);
            }
        };
    }

    private static SSLContext selfSigned() {
        try {
            Path directory = Files.createTempDirectory("webhooks");
            Path file = directory.resolve("keys.p12");
            List<String> command = new ArrayList<>();
            command.add(
                    Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
            command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-dname", "CN=" + HOST, "-ext", "san=dns:" + HOST));
            command.addAll(List.of("-storepass", "secret", "-keystore", file.toString()));
            Process keytool = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            assertThat(keytool.onExit().join().exitValue())
                    .as("keytool's exit code")
                    .isZero();
            char[] password = "secret".toCharArray();
            KeyStore keys = KeyStore.getInstance(file.toFile(), password);
            Files.delete(file);
            Files.delete(directory);
            return SSLContexts.custom()
                    .loadKeyMaterial(keys, password)
                    .loadTrustMaterial(keys, null)
                    .build();
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("cannot create the test certificate", e);
        }
    }
}
