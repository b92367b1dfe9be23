package dev.muster.membership.address;

import dev.muster.membership.ContactPoint;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A host as it is written in a setting, a URI or a header, brought into one form. Nothing is looked up: only a literal
 * address can be known to be loopback, and the name localhost, which RFC 6761 (section 6.3) reserves for it.
 *
 * @param text lower case, without a dot at the end; an IPv6 address without brackets and with all its groups
 */
public record HostName(String text) {
    private static final String LOCALHOST = "localhost";
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern IPV6 = Pattern.compile("[0-9a-f:.]*:[0-9a-f:.]*");

    /** Reads {@code raw}; IPv6 addresses may be in brackets. */
    public static HostName of(String raw) {
        String lower = raw.strip().toLowerCase(Locale.ROOT);
        boolean isInBrackets = lower.startsWith("[") && lower.endsWith("]");
        String unbracketed = isInBrackets ? lower.substring(1, lower.length() - 1) : lower;
        InetAddress address = parseIpLiteral(unbracketed);
        return new HostName(address == null ? stripTrailingDot(unbracketed) : address.getHostAddress());
    }

    /** Whether this cannot be reached from another machine. */
    public boolean isLoopback() {
        InetAddress address = parseIpLiteral(text);
        return text.equals(LOCALHOST) || (address != null && address.isLoopbackAddress());
    }

    /** Whether this stands for all addresses of the machine. */
    public boolean isWildcard() {
        InetAddress address = parseIpLiteral(text);
        return address != null && address.isAnyLocalAddress();
    }

    /** Whether this is an address and not a name. */
    public boolean isIpLiteral() {
        return parseIpLiteral(text) != null;
    }

    /** Whether a node can be known by this, as nodes write each other's addresses as URIs (RFC 2396, section 3.2.2). */
    public boolean isValidInUri() {
        try {
            return URI.create("pekko://" + toUriHost() + ":1").getHost() != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Whether both are the same host: the same text, or localhost and an address that it stands for. */
    public boolean isSameAs(HostName other) {
        return equals(other)
                || (text.equals(LOCALHOST) && other.isLoopback())
                || (other.text.equals(LOCALHOST) && isLoopback());
    }

    /** The one form of {@code raw} by which a node is known unless its list of contact points spells it in another way. */
    public static ContactPoint canonicalize(ContactPoint raw) {
        HostName host = of(raw.host());
        return new ContactPoint(host.text.equals(LOCALHOST) ? "127.0.0.1" : host.toUriHost(), raw.port());
    }

    /** The form that stands before the port in a URI. */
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
            // In brackets, what is no address is refused; without them it would be looked up.
            return InetAddress.getByName(isIpv6 ? "[" + unbracketed + "]" : unbracketed);
        } catch (UnknownHostException e) {
            return null;
        }
    }
}
