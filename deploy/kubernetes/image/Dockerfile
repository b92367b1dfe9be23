# The image of a project from Muster's archetype. Replace the name of the jar and the package.
FROM eclipse-temurin:17-jre
COPY target/shop.jar /shop.jar
# Writes /shop.jsa. Keep this step in the final stage, because the archive is valid only for this JDK and this jar.
RUN --network=none java -cp /shop.jar com.example.ClassArchive
ENTRYPOINT ["java", "-XX:SharedArchiveFile=/shop.jsa", "-XX:+VerifySharedSpaces", "-jar", "/shop.jar"]
