package dev.muster.membership.address;

import dev.muster.membership.ContactPoint;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A host name or IP address from a setting, a URI or an HTTP header, in normalized form.
 *
 * <p>This class never performs a DNS lookup. It therefore recognizes as loopback only IP literals and the name
 * {@code localhost}, which RFC 6761 (section 6.3) reserves for that purpose.
 *
 * @param text the host in lower case, without a trailing dot; an IPv6 address has no brackets and all eight groups
 */
public record HostName(String text) {
    private static final String LOCALHOST = "localhost";
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern IPV6 = Pattern.compile("[0-9a-f:.]*:[0-9a-f:.]*");

    /** Normalizes a host name or IP address. An IPv6 address may be enclosed in brackets. */
    public static HostName of(String raw) {
        String lower = raw.strip().toLowerCase(Locale.ROOT);
        boolean isInBrackets = lower.startsWith("[") && lower.endsWith("]");
        String unbracketed = isInBrackets ? lower.substring(1, lower.length() - 1) : lower;
        InetAddress address = parseIpLiteral(unbracketed);
        return new HostName(address == null ? stripTrailingDot(unbracketed) : address.getHostAddress());
    }

    /** Returns whether this is {@code localhost} or a loopback address, which other machines cannot reach. */
    public boolean isLoopback() {
        InetAddress address = parseIpLiteral(text);
        return text.equals(LOCALHOST) || (address != null && address.isLoopbackAddress());
    }

    /** Returns whether this is a wildcard address such as {@code 0.0.0.0}, which binds all interfaces. */
    public boolean isWildcard() {
        InetAddress address = parseIpLiteral(text);
        return address != null && address.isAnyLocalAddress();
    }

    /** Returns whether this is an IP address rather than a name. */
    public boolean isIpLiteral() {
        return parseIpLiteral(text) != null;
    }

    /**
     * Returns whether this is a valid URI host (RFC 2396, section 3.2.2). A node's host must be one, because Pekko
     * addresses are URIs.
     */
    public boolean isValidInUri() {
        try {
            return URI.create("pekko://" + toUriHost() + ":1").getHost() != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns whether both hosts are equal, or one is {@code localhost} and the other is a loopback address. */
    public boolean isSameAs(HostName other) {
        return equals(other)
                || (text.equals(LOCALHOST) && other.isLoopback())
                || (other.text.equals(LOCALHOST) && isLoopback());
    }

    /**
     * Returns the canonical form of a contact point: the host is normalized, and {@code localhost} becomes
     * {@code 127.0.0.1}. A node uses this form as its address unless its contact points spell the host differently.
     */
    public static ContactPoint canonicalize(ContactPoint raw) {
        HostName host = of(raw.host());
        return new ContactPoint(host.text.equals(LOCALHOST) ? "127.0.0.1" : host.toUriHost(), raw.port());
    }

    /** Returns the host as written in a URI, with brackets around an IPv6 address. */
    public String toUriHost() {
        return text.contains(":") ? "[" + text + "]" : text;
    }

    private static String stripTrailingDot(String name) {
        return name.length() > 1 && name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    private static @Nullable InetAddress parseIpLiteral(String unbracketed) {
        boolean isIpv6 = IPV6.matcher(unbracketed).matches();
        if (!isIpv6 && !IPV4.matcher(unbracketed).matches()) {
            return null;
        }
        try {
            // With brackets, an invalid IPv6 address is rejected. Without them, it would trigger a DNS lookup.
            return InetAddress.getByName(isIpv6 ? "[" + unbracketed + "]" : unbracketed);
        } catch (UnknownHostException e) {
            return null;
        }
    }
}
