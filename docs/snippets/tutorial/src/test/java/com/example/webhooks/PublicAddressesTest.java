// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the webhook recipe's check of addresses on its own. No test here has a client or opens a socket. */
class PublicAddressesTest {

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0, 0.255.255.255",
        "10.0.0.0, 10.255.255.255",
        "100.64.0.0, 100.127.255.255",
        "127.0.0.0, 127.255.255.255",
        "169.254.0.0, 169.254.255.255",
        "172.16.0.0, 172.31.255.255",
        "192.0.0.0, 192.0.0.255",
        "192.0.2.0, 192.0.2.255",
        "192.88.99.0, 192.88.99.255",
        "192.168.0.0, 192.168.255.255",
        "198.18.0.0, 198.19.255.255",
        "198.51.100.0, 198.51.100.255",
        "203.0.113.0, 203.0.113.255",
        "224.0.0.0, 255.255.255.255",
        "::, ::1",
        "::10.0.0.1, ::ffff:10.0.0.1",
        "64:ff9b::a00:1, 64:ff9b:1::1",
        "2001::, 2001:1ff:ffff::",
        "2001:db8::, 2001:db8:ffff::",
        "2002::, 2002:a00:1::",
        "3fff::, 3fff:fff::",
        "4000::, 5f00::1",
        "fc00::, fdff:ffff::",
        "fe80::1, fec0::1",
        "ff00::, ff02::1"
    })
    void a_range_that_is_not_public_is_refused(String first, String last) throws UnknownHostException {
        assertRefused(address(first));
        assertRefused(address(last));
    }

    @Test
    void an_ipv4_address_in_an_ipv6_answer_is_refused() throws UnknownHostException {
        byte[] mapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, 10, 0, 0, 1};

        assertRefused(Inet6Address.getByAddress(null, mapped, 0));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "9.255.255.255",
                "11.0.0.0",
                "100.63.255.255",
                "100.128.0.0",
                "128.0.0.0",
                "169.255.0.0",
                "172.15.255.255",
                "172.32.0.0",
                "192.169.0.0",
                "198.20.0.0",
                "223.255.255.255",
                "2001:200::",
                "2003::",
                "2a00::"
            })
    void the_neighbours_of_those_ranges_pass(String text) throws UnknownHostException {
        assertThat(WebhookClient.PUBLIC.matches(address(text))).isTrue();
    }

    private static void assertRefused(InetAddress address) {
        assertThat(WebhookClient.PUBLIC.matches(address)).as("%s", address).isFalse();
    }

    /** Unlike {@code getByName}, this cannot look up a mistyped address as a name. */
    private static InetAddress address(String text) throws UnknownHostException {
        return InetAddress.getByAddress(NetUtil.createByteArrayFromIpAddressString(text));
    }
}
