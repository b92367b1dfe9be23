abstract class Context {
    Node node;
}
