namespace Store.Agent;

/// <summary>
/// Stands between a server's client and the network. The clients take errors and lists into memory whole, however long
/// they are, and Amazon's sends signed requests to wherever an answer leads.
/// </summary>
/// <param name="followsAmazon">Where nobody has named an endpoint: a new bucket is elsewhere at first.</param>
sealed class BoundedResponseHandler(HttpMessageHandler network, bool followsAmazon) : DelegatingHandler(network)
{
    const int ErrorBytesMax = 64 << 10;

    /// <summary>Several times what a page of 5,000 long names has.</summary>
    const int PageBytesMax = 32 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var answer = await base.SendAsync(request, cancellationToken);
        try
        {
            if (!(followsAmazon && IsAmazons(answer.Headers.Location)))
                answer.Headers.Remove("Location");
            // Its reader stops after as many bytes as it wants.
            if (answer.IsSuccessStatusCode && request.Method == HttpMethod.Get && !IsList(request.RequestUri))
                return answer;
            var most = answer.IsSuccessStatusCode ? PageBytesMax : ErrorBytesMax;
            var body = await ReadAsync(answer.Content, most, cancellationToken);
            if (body is null && answer.IsSuccessStatusCode)
                throw new IOException($"the answer has more than {most >> 20} MiB; does a server of objects send it?");
            Replace(answer, body ?? []);
            return answer;
        }
        catch
        {
            answer.Dispose();
            throw;
        }
    }

    static bool IsList(Uri? asked) =>
        asked is not null
        && (
            asked.Query.Contains("list-type=", StringComparison.Ordinal)
            || asked.Query.Contains("comp=list", StringComparison.Ordinal)
        );

    static bool IsAmazons(Uri? location) =>
        location is { IsAbsoluteUri: true }
        && location.Scheme == Uri.UriSchemeHttps
        && (
            location.Host.EndsWith(".amazonaws.com", StringComparison.OrdinalIgnoreCase)
            || location.Host.EndsWith(".amazonaws.com.cn", StringComparison.OrdinalIgnoreCase)
        );

    /// <returns>Null when it has more.</returns>
    static async Task<byte[]?> ReadAsync(HttpContent content, int bytesMax, CancellationToken cancellationToken)
    {
        await using var body = await content.ReadAsStreamAsync(cancellationToken);
        using var read = new MemoryStream();
        var piece = new byte[16 << 10];
        while (await body.ReadAsync(piece, cancellationToken) is > 0 and var count)
        {
            if (read.Length + count > bytesMax)
                return null;
            read.Write(piece, 0, count);
        }
        return read.ToArray();
    }

    /// <summary>The status and the headers say the rest.</summary>
    static void Replace(HttpResponseMessage answer, byte[] body)
    {
        var former = answer.Content;
        var content = new ByteArrayContent(body);
        foreach (var (name, values) in former.Headers)
            if (!name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
                content.Headers.TryAddWithoutValidation(name, values);
        content.Headers.ContentLength = body.Length;
        answer.Content = content;
        former.Dispose();
    }
}
