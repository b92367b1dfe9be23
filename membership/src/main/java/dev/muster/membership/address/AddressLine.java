package dev.muster.membership.address;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.wire.Unicode;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The result of leniently parsing a line of {@code host:port} addresses that a person typed or pasted.
 *
 * <p>The line may start with a list bullet or a key such as {@code seeds=}. Addresses may be quoted, may have the port
 * in a separate column, and are separated by whitespace, commas or semicolons. Ambiguous input is reported as an error.
 *
 * @param contacts the valid addresses; hosts keep their spelling, because a node responds to only one spelling of its
 *     host
 * @param errors an error message for each invalid address, in the form "must be ..., was ...", to be appended to the
 *     name of the setting or file
 */
public record AddressLine(List<ContactPoint> contacts, List<String> errors) {
    /** Describes a valid host name, for use in error messages. */
    public static final String HOST_NAME_REQUIREMENT =
            "a host name that is valid in a URI: dot-separated labels of letters, digits and dashes "
                    + "(no underscores), with the last label starting with a letter";

    private static final int MAX_PORT = 65_535;
    private static final int MAX_QUOTED_LENGTH = 80;

    private static final Pattern INVISIBLE_CHARACTERS = Pattern.compile("[\\p{Cf}\\p{Cc}&&[^\\s]]");
    private static final Pattern WHITESPACE_AND_QUOTES =
            Pattern.compile("[\\s\\p{Z}\"'`\\u201C\\u201D\\u2018\\u2019]+");
    private static final Pattern LINE_PREFIX = Pattern.compile("^ ?(?:[-*] )?(?:[A-Za-z][\\w.-]* ?= ?)?");
    private static final Pattern ADDRESS = Pattern.compile("(\\[[^\\[\\]]+]|[^:\\[\\]]+):([0-9]{1,5})");
    private static final Pattern HOST = Pattern.compile("\\[[^\\[\\]]+]|(?![0-9]+$)[^:\\[\\]]+");
    private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");

    public AddressLine {
        contacts = List.copyOf(contacts);
        errors = List.copyOf(errors);
    }

    /** Parses {@code line}. Invalid addresses are reported in the result and do not cause an exception. */
    public static AddressLine parse(String line) {
        String cleaned = WHITESPACE_AND_QUOTES
                .matcher(INVISIBLE_CHARACTERS.matcher(line).replaceAll(""))
                .replaceAll(" ");
        String addresses = LINE_PREFIX.matcher(cleaned).replaceFirst("").replaceAll(" ?: ?", ":");
        List<ContactPoint> contacts = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        String[] tokens = addresses.split("[ ,;]+", -1);
        for (int i = 0; i < tokens.length; i++) {
            boolean isInTwoColumns = i + 1 < tokens.length
                    && HOST.matcher(tokens[i]).matches()
                    && PORT.matcher(tokens[i + 1]).matches();
            String token = isInTwoColumns ? tokens[i] + ":" + tokens[++i] : tokens[i];
            if (!token.isEmpty()) {
                parseAddress(token, contacts, errors);
            }
        }
        return new AddressLine(contacts, errors);
    }

    private static void parseAddress(String token, List<ContactPoint> contacts, List<String> errors) {
        Matcher address = ADDRESS.matcher(token);
        String wasSuffix = ", was '" + abbreviate(token) + "'";
        if (token.contains("://")) {
            errors.add("must be host:port without a scheme, using the node's cluster port" + wasSuffix);
        } else if (!address.matches()) {
            errors.add(
                    token.matches("[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*")
                            ? "must have the IPv6 address in brackets, followed by the port, as in [::1]:7355"
                                    + wasSuffix
                            : invalidAddressError(wasSuffix));
        } else if (!isValidPort(address.group(2))) {
            errors.add(invalidAddressError(wasSuffix));
        } else if (!HostName.of(address.group(1)).isValidInUri()) {
            errors.add("must have " + HOST_NAME_REQUIREMENT + wasSuffix);
        } else {
            contacts.add(new ContactPoint(address.group(1), Integer.parseInt(address.group(2))));
        }
    }

    private static String invalidAddressError(String wasSuffix) {
        return "must be host:port with a port between 1 and " + MAX_PORT + wasSuffix;
    }

    private static boolean isValidPort(String digits) {
        int port = Integer.parseInt(digits);
        return port >= 1 && port <= MAX_PORT;
    }

    private static String abbreviate(String token) {
        return Unicode.abbreviate(token, MAX_QUOTED_LENGTH);
    }
}
