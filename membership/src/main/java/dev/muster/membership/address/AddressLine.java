package dev.muster.membership.address;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.wire.Unicode;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Addresses as people type or paste them: {@code host:port}, perhaps in quotes, behind a dash or {@code seeds=}, with the port in
 * a column of its own, and several apart by blanks, commas or semicolons. What can be read in two ways is a fault.
 *
 * @param contacts the addresses; hosts as they are written, as a node answers to one spelling only
 * @param faults what is wrong with the rest, to stand behind the name of its place: "must be ..., was ..."
 */
public record AddressLine(List<ContactPoint> contacts, List<String> faults) {
    /** What a name must be like so that a node can be known by it. */
    public static final String URI_RULE =
            "a name that can stand in a URI, by which nodes find each other: letters, digits and dashes, no underscore, in"
                    + " parts apart by dots, the last of which begins with a letter";

    private static final int LAST_PORT = 65_535;
    private static final int MOST_QUOTED = 80;

    private static final Pattern NOISE = Pattern.compile("[\\p{Cf}\\p{Cc}&&[^\\s]]");
    private static final Pattern BLANKS = Pattern.compile("[\\s\\p{Z}\"'`\\u201C\\u201D\\u2018\\u2019]+");
    private static final Pattern BEGINNING = Pattern.compile("^ ?(?:[-*] )?(?:[A-Za-z][\\w.-]* ?= ?)?");
    private static final Pattern ADDRESS = Pattern.compile("(\\[[^\\[\\]]+]|[^:\\[\\]]+):([0-9]{1,5})");
    private static final Pattern HOST = Pattern.compile("\\[[^\\[\\]]+]|(?![0-9]+$)[^:\\[\\]]+");
    private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");

    /** Copies both. */
    public AddressLine {
        contacts = List.copyOf(contacts);
        faults = List.copyOf(faults);
    }

    /** Reads {@code line}. */
    public static AddressLine read(String line) {
        String plain = BLANKS.matcher(NOISE.matcher(line).replaceAll("")).replaceAll(" ");
        String typed = BEGINNING.matcher(plain).replaceFirst("").replaceAll(" ?: ?", ":");
        List<ContactPoint> contacts = new ArrayList<>();
        List<String> faults = new ArrayList<>();
        String[] words = typed.split("[ ,;]+", -1);
        for (int i = 0; i < words.length; i++) {
            boolean isInTwoColumns = i + 1 < words.length
                    && HOST.matcher(words[i]).matches()
                    && PORT.matcher(words[i + 1]).matches();
            String word = isInTwoColumns ? words[i] + ":" + words[++i] : words[i];
            if (!word.isEmpty()) {
                take(word, contacts, faults);
            }
        }
        return new AddressLine(contacts, faults);
    }

    private static void take(String word, List<ContactPoint> contacts, List<String> faults) {
        Matcher address = ADDRESS.matcher(word);
        String was = ", was '" + shortened(word) + "'";
        if (word.contains("://")) {
            faults.add("must be host:port alone, with the port at which the node listens for members" + was);
        } else if (!address.matches()) {
            faults.add(
                    word.matches("[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*")
                            ? "must have an IPv6 address in brackets and its port behind them, as in [::1]:7355" + was
                            : notAnAddress(was));
        } else if (!isPort(address.group(2))) {
            faults.add(notAnAddress(was));
        } else if (!HostName.of(address.group(1)).fitsUri()) {
            faults.addAll(notForUri(word));
        } else {
            contacts.add(new ContactPoint(address.group(1), Integer.parseInt(address.group(2))));
        }
    }

    /** What is wrong with an address whose host cannot stand in a URI. */
    public static List<String> notForUri(String word) {
        return List.of("must have " + URI_RULE + ", was '" + shortened(word) + "'");
    }

    private static String notAnAddress(String was) {
        return "must be host:port with a port between 1 and " + LAST_PORT + was;
    }

    private static boolean isPort(String digits) {
        int port = Integer.parseInt(digits);
        return port >= 1 && port <= LAST_PORT;
    }

    private static String shortened(String word) {
        return Unicode.abbreviate(word, MOST_QUOTED);
    }
}
