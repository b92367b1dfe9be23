package dev.muster.runtime.tls;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One block of a PEM file (RFC 7468). Text between blocks, indentation and line endings are ignored. A truncated block
 * invalidates the whole file, so that a partly copied file is never mistaken for a shorter list of authorities.
 */
final class PemBlock {
    /** For comparison, a bundle of all public authorities has about 150 blocks. */
    static final int MAX_BLOCKS = 1000;

    private static final String BEGIN = "-----BEGIN";
    private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END)(?: ([A-Z0-9 #.]{1,64})-----)?");
    private static final Pattern HEADER = Pattern.compile("(?m)^[ \\t]*+([A-Za-z-]++):(.*)$");

    private final String label;
    private final String text;

    private PemBlock(String label, String text) {
        this.label = label;
        this.text = text;
    }

    static boolean isPem(byte[] file) {
        return toAsciiText(file).contains(BEGIN);
    }

    static List<PemBlock> parseAll(byte[] file) throws PemException {
        String text = toAsciiText(file);
        List<PemBlock> blocks = new ArrayList<>();
        Matcher boundary = BOUNDARY.matcher(text);
        while (boundary.find()) {
            String label = boundary.group(2);
            int start = boundary.end();
            if (label == null
                    || !boundary.group(1).equals("BEGIN")
                    || !boundary.find()
                    || !boundary.group().equals("-----END " + label + "-----")) {
                throw new PemException("block " + (blocks.size() + 1)
                        + " has no matching BEGIN and END lines, so a part is missing; copy the file again");
            }
            if (blocks.size() == MAX_BLOCKS) {
                throw new PemException("it has more than " + MAX_BLOCKS + " blocks; remove those that are not needed");
            }
            blocks.add(new PemBlock(label, text.substring(start, boundary.start())));
        }
        return blocks;
    }

    /** Returns what follows BEGIN, such as {@code CERTIFICATE}. */
    String label() {
        return label;
    }

    /** Returns a header in the style of RFC 1421, which OpenSSL writes into traditional encrypted keys. */
    Optional<String> header(String name) {
        return HEADER.matcher(text)
                .results()
                .filter(header -> header.group(1).equals(name))
                .map(header -> header.group(2).strip())
                .findFirst();
    }

    byte[] bytes() throws PemException {
        try {
            return Base64.getDecoder()
                    .decode(HEADER.matcher(text).replaceAll("").replaceAll("\\s", ""));
        } catch (IllegalArgumentException e) {
            throw new PemException("its " + label + " block is not valid Base64; copy the file again", e);
        }
    }

    /**
     * Drops NUL bytes, so that UTF-16 files, which output redirection in Windows PowerShell writes, can be read too.
     */
    private static String toAsciiText(byte[] file) {
        return new String(file, StandardCharsets.ISO_8859_1).replace("\0", "");
    }
}
