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
 * The addresses of a name, each with one port. Nodes must be known by those addresses, not by names.
 *
 * <p>The JVM remembers answers for 30 s, and failures for 10 s, unless {@code networkaddress.cache.ttl} says otherwise for the whole process. It does
 * so by the spelling of a name, which is of no account to name servers: each question has another one. Where a server does care, the name as
 * it was given has to do.
 */
public final class DnsDiscovery implements ContactPointDiscovery {
    /** What looks names up. */
    @FunctionalInterface
    interface Resolver {
        InetAddress[] resolve(String name) throws UnknownHostException;
    }

    /** Lasts longer than the JVM remembers, at the shortest interval; and more would fill its memory if it never forgets. */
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

    /** The name with other letters in upper case for each number, as far as it has enough of them. */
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

    /** As Artery writes it: an IPv6 address stands in brackets, without a zone. */
    private static String formatHost(InetAddress address) {
        String host = address.getHostAddress();
        return address instanceof Inet6Address ? "[" + host.replaceAll("%.*", "") + "]" : host;
    }
}
