namespace Store.Agent.Targets;

/// <summary>
/// Limits what the storage SDKs receive. They buffer errors and listings of any size, and the AWS SDK follows redirects
/// with signed requests.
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
        var response = await base.SendAsync(request, cancellationToken);
        try
        {
            if (!(followsAmazon && IsAmazons(response.Headers.Location)))
                response.Headers.Remove("Location");
            // Its reader stops after as many bytes as it wants.
            if (response.IsSuccessStatusCode && request.Method == HttpMethod.Get && !IsList(request.RequestUri))
                return response;
            await BufferAsync(response, cancellationToken);
            return response;
        }
        catch
        {
            response.Dispose();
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

    static async Task BufferAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var bytesMax = response.IsSuccessStatusCode ? PageBytesMax : ErrorBytesMax;
        try
        {
            await response.Content.LoadIntoBufferAsync(bytesMax, cancellationToken);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            if (response.IsSuccessStatusCode)
                throw new IOException(
                    $"the answer has more than {bytesMax >> 20} MiB; does a server of objects send it?"
                );
            // The status and the headers suffice to report the error.
            response.Content.Dispose();
            response.Content = new ByteArrayContent([]) { Headers = { ContentLength = 0 } };
        }
    }
}
