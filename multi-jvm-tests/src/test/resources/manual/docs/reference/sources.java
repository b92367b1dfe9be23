class Context {
    Node node;

    CompletionStage<Void> archive(String id, LogRecord record, String reason) {
        return CompletableFuture.completedFuture(null);
    }
}
