package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Discovers contact points by resolving a DNS name and combining each IP address with a fixed port. The nodes must use
 * those IP addresses, not host names, as their canonical hosts.
 *
 * <p>The JVM caches successful lookups for 30 s and failed ones for 10 s, and that can be changed only for the whole
 * process ({@code networkaddress.cache.ttl}). The cache is case-sensitive but DNS is not, so every lookup bypasses the
 * cache by using a different mix of uppercase and lowercase letters. If that lookup fails, as it does with a
 * case-sensitive server, the name is resolved exactly as configured.
 */
public final class DnsDiscovery implements ContactPointDiscovery {
    /** Resolves a host name to its IP addresses. Tests replace it. */
    @FunctionalInterface
    interface Resolver {
        InetAddress[] resolve(String name) throws UnknownHostException;
    }

    /**
     * The number of case variants to cycle through. Even at the shortest discovery interval, one cycle outlasts the
     * JVM's DNS cache. More variants would waste memory in a JVM that caches forever.
     */
    private static final int MAX_CASE_VARIANTS = 1 << 10;

    private final String name;
    private final int port;
    private final Resolver resolver;
    private int lookupCount;

    public DnsDiscovery(String name, int port) {
        this(name, port, InetAddress::getAllByName);
    }

    DnsDiscovery(String name, int port, Resolver resolver) {
        this.name = name;
        this.port = port;
        this.resolver = resolver;
    }

    @Override
    public LookupResult lookup() throws IOException {
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        List<String> warnings = new ArrayList<>();
        try {
            for (InetAddress address : resolve()) {
                if (contacts.size() == MAX_CONTACTS) {
                    warnings.add(
                            "DNS name [" + name + "] has more than " + MAX_CONTACTS + " addresses; ignoring the rest");
                    break;
                }
                contacts.add(new ContactPoint(formatHost(address), port));
            }
        } catch (UnknownHostException e) {
            throw new IOException(
                    "failed to resolve DNS name [" + name + "]; it has no address, or the DNS server does not answer: "
                            + e.getMessage(),
                    e);
        }
        return new LookupResult(contacts, warnings);
    }

    private InetAddress[] resolve() throws UnknownHostException {
        lookupCount++;
        try {
            return resolver.resolve(caseVariant(name, lookupCount));
        } catch (UnknownHostException unknown) {
            return resolver.resolve(name);
        }
    }

    /**
     * Returns the name with the letters in uppercase that correspond to the set bits of {@code variantIndex}. A name
     * with few letters has fewer distinct variants.
     */
    static String caseVariant(String name, int variantIndex) {
        StringBuilder variant = new StringBuilder(name.toLowerCase(Locale.ROOT));
        int bits = variantIndex % MAX_CASE_VARIANTS;
        for (int i = 0; i < variant.length(); i++) {
            if (Character.isLowerCase(variant.charAt(i))) {
                if ((bits & 1) == 1) {
                    variant.setCharAt(i, Character.toUpperCase(variant.charAt(i)));
                }
                bits >>= 1;
            }
        }
        return variant.toString();
    }

    /** Formats an address as Artery does: an IPv6 address is enclosed in brackets and has no zone id. */
    private static String formatHost(InetAddress address) {
        String host = address.getHostAddress();
        return address instanceof Inet6Address ? "[" + host.replaceAll("%.*", "") + "]" : host;
    }
}
