package dev.muster.crdt.handover;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/** Keeps each hand-over in a file, as a sequence of chunks with their lengths. The directory is created when needed. */
public final class HandOverDirectory implements HandOverPlace {
    private static final String SUFFIX = ".writes";

    private final Path directory;

    public HandOverDirectory(Path directory) {
        this.directory = directory;
    }

    @Override
    public void put(long replica, List<byte[]> chunks) throws IOException {
        Path partial = Files.createDirectories(directory).resolve(Long.toHexString(replica) + ".partial");
        try (FileOutputStream file = new FileOutputStream(partial.toFile())) {
            for (byte[] chunk : chunks) {
                file.write(ByteBuffer.allocate(Integer.BYTES + chunk.length)
                        .putInt(chunk.length)
                        .put(chunk)
                        .array());
            }
            file.getFD().sync();
            Files.move(partial, fileOf(replica), StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    void delete(long replica) throws IOException {
        Files.deleteIfExists(fileOf(replica));
    }

    private Path fileOf(long replica) {
        return directory.resolve(Long.toHexString(replica) + SUFFIX);
    }

    @Override
    public List<Batch> read() throws IOException {
        List<Batch> batches = new ArrayList<>();
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + SUFFIX)) {
                for (Path file : files) {
                    batches.add(new Batch(split(Files.readAllBytes(file)), () -> Files.deleteIfExists(file)));
                }
            }
        }
        return batches;
    }

    /** A truncated file ends in an empty chunk, which is reported as corrupt. */
    private static List<byte[]> split(byte[] content) {
        List<byte[]> chunks = new ArrayList<>();
        ByteBuffer bytes = ByteBuffer.wrap(content);
        while (bytes.hasRemaining()) {
            int length = bytes.remaining() < Integer.BYTES ? -1 : bytes.getInt();
            if (length < 0 || length > bytes.remaining()) {
                chunks.add(new byte[0]);
                break;
            }
            byte[] chunk = new byte[length];
            bytes.get(chunk);
            chunks.add(chunk);
        }
        return chunks;
    }

    @Override
    public String description() {
        return "the directory " + directory;
    }
}
