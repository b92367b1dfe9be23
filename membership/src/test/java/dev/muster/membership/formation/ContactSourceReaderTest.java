package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContactSourceReaderTest {
    private static final ContactPoint CONTACT = new ContactPoint("a", 1);

    @Test
    void lists_and_files_are_read_before_a_node_starts(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("contacts"), "a:1\n");

        assertThat(ContactSourceReader.readStaticContacts(new ContactSource.File(file.toString())))
                .containsExactly(CONTACT);
        assertThat(ContactSourceReader.readStaticContacts(new ContactSource.Listed(new TreeSet<>(List.of(CONTACT)))))
                .containsExactly(CONTACT);
    }
}
