package io.milena.http.port;

import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.http.scaladsl.model.headers.CustomHeader;
import io.milena.http.StreamingResponse;
import java.util.OptionalLong;

/**
 * Builds the response to HEAD, which is the GET response without its body. It sets Content-Length,
 * which clients need and Akka HTTP omits.
 */
final class HeadResponse {

  private HeadResponse() {}

  static HttpResponse of(HttpResponse response) {
    OptionalLong length = response.entity().getContentLengthOption();
    HttpResponse head =
        StreamingResponse.without(response)
            .withEntity(HttpEntities.create(response.entity().getContentType(), new byte[0]));
    return length.isPresent() && length.getAsLong() > 0
        ? head.addHeader(new ContentLength(length.getAsLong()))
        : head;
  }

  private static final class ContentLength extends CustomHeader {

    private final long bytes;

    ContentLength(long bytes) {
      this.bytes = bytes;
    }

    @Override
    public String name() {
      return "Content-Length";
    }

    @Override
    public String value() {
      return Long.toString(bytes);
    }

    @Override
    public boolean renderInRequests() {
      return false;
    }

    @Override
    public boolean renderInResponses() {
      return true;
    }
  }
}
