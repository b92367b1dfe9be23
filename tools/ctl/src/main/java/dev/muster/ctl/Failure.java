package dev.muster.ctl;

/** The end of a command that has nothing to show but one sentence. */
class Failure extends RuntimeException {
    private final Exit exit;

    /** The node is there, and says nothing: unlike one that refuses the connection, it may still do what it was told. */
    static final class Silence extends Failure {
        Silence(String sentence) {
            super(Exit.NO_ANSWER, sentence);
        }
    }

    Failure(Exit exit, String sentence) {
        super(sentence);
        this.exit = exit;
    }

    Exit exit() {
        return exit;
    }
}
