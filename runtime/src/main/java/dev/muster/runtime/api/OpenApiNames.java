package dev.muster.runtime.api;

import java.text.Normalizer;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;

/**
 * Allocates the names of one namespace of an OpenAPI document. Client generators turn them into identifiers and file
 * names, dropping punctuation and changing case, so they consist of ASCII letters and digits and differ in more than
 * case.
 */
final class OpenApiNames {
    private final Set<String> taken = new HashSet<>();

    /** Joins the words in Pascal case, and appends a number if the result is taken. */
    String allocate(String words) {
        String base = toIdentifier(words);
        String name = base;
        for (int number = 2; !taken.add(name.toLowerCase(Locale.ROOT)); number++) {
            name = base + number;
        }
        return name;
    }

    private static String toIdentifier(String words) {
        String withoutAccents = Normalizer.normalize(words, Normalizer.Form.NFD).replaceAll("\\p{M}", "");
        StringBuilder name = new StringBuilder();
        boolean startsWord = true;
        for (int next : withoutAccents.codePoints().toArray()) {
            boolean isPunctuation = !Character.isLetterOrDigit(next);
            if (!isPunctuation && next > 'z') {
                name.append(String.format(Locale.ROOT, "U%04X", next));
            } else if (!isPunctuation) {
                name.appendCodePoint(startsWord ? Character.toUpperCase(next) : next);
            }
            startsWord = isPunctuation;
        }
        return name.isEmpty() || Character.isDigit(name.charAt(0)) ? "N" + name : name.toString();
    }
}
