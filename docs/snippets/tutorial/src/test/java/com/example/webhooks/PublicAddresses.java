// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.hc.client5.http.DnsResolver;

// snippet: webhook-addresses
/** Gives the client only a host's public addresses, and those in {@code exempt}. */
record PublicAddresses(DnsResolver dns, Set<InetAddress> exempt) implements DnsResolver {
    private static final String[] RESERVED = """
            0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12
            192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15
            198.51.100.0/24 203.0.113.0/24 224.0.0.0/3
            ::/3 2001::/23 2001:db8::/32 2002::/16 3fff::/20 4000::/2 8000::/1
            """.split("\\s+", 0);

    @Override
    public InetAddress[] resolve(String host) throws UnknownHostException {
        List<InetAddress> allowed = new ArrayList<>();
        for (InetAddress address : dns.resolve(host)) {
            if (exempt.contains(address) || isPublic(address.getAddress())) {
                allowed.add(address);
            }
        }
        if (allowed.isEmpty()) {
            throw new UnknownHostException(host + " has no public address");
        }
        return allowed.toArray(InetAddress[]::new);
    }

    @Override
    public String resolveCanonicalHostname(String host) {
        return host;
    }

    private static boolean isPublic(byte[] address) throws UnknownHostException {
        for (String range : RESERVED) {
            String[] parts = range.split("/", 2);
            byte[] network = InetAddress.getByName(parts[0]).getAddress(); // a literal needs no lookup
            int hostBits = 8 * network.length - Integer.parseInt(parts[1]);
            BigInteger difference = new BigInteger(1, address).xor(new BigInteger(1, network));
            if (address.length == network.length && difference.bitLength() <= hostBits) {
                return false;
            }
        }
        return true;
    }
}
// end
