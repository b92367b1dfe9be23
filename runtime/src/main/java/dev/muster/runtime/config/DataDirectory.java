package dev.muster.runtime.config;

import dev.muster.persistence.sqlite.JournalFiles;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * The folder of the journal. Earlier releases took its setting to the letter, with quotes, a line end or {@code ~} in it: where a journal
 * has come to be that way, it is still used.
 *
 * @param path of the folder
 * @param warning how to move such a journal to where the setting says; empty if there is none
 */
record DataDirectory(String path, String warning) {
    /** The folder that {@code rawValue} stands for, or {@code defaultPath} if it says nothing. */
    static DataDirectory resolve(String rawValue, String defaultPath) {
        String text = SettingParser.parsePath(rawValue);
        String intendedPath = text.isEmpty() ? defaultPath : text;
        if (intendedPath.equals(rawValue) || !hasJournal(rawValue)) {
            return new DataDirectory(intendedPath, "");
        }
        String from = quoteForShell(rawValue.isEmpty() ? "." : rawValue);
        String to = quoteForShell(intendedPath);
        return new DataDirectory(
                rawValue,
                "The setting muster.data refers to the directory " + intendedPath + ", but the journal is in " + from
                        + ", because earlier releases used the value literally. The node keeps using it there; "
                        + "to move it, stop all nodes on this machine and run: mkdir -p " + to + " && mv " + from + "/"
                        + JournalFiles.NAME + "* " + to);
    }

    private static boolean hasJournal(String directory) {
        try {
            return Files.exists(Path.of(directory).resolve(JournalFiles.NAME));
        } catch (InvalidPathException e) {
            return false;
        }
    }

    private static String quoteForShell(String path) {
        String escaped = path.replace("\\", "\\\\")
                .replace("'", "\\'")
                .replace("\r", "\\r")
                .replace("\n", "\\n");
        return escaped.equals(path) ? "'" + path + "'" : "$'" + escaped + "'";
    }
}
