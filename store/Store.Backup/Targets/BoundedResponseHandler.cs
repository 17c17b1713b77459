namespace Store.Backup.Targets;

/// <summary>
/// Restricts the responses that the storage SDKs receive. Without this handler, the SDKs would buffer error responses
/// and listings of any size, and the AWS SDK would send signed requests to any redirect target.
/// </summary>
/// <param name="allowAwsRedirects">
/// Whether to allow redirects to AWS hosts. This is needed when no endpoint is configured, because requests for a new
/// bucket are initially redirected.
/// </param>
sealed class BoundedResponseHandler(HttpMessageHandler innerHandler, bool allowAwsRedirects)
    : DelegatingHandler(innerHandler)
{
    const int MaxErrorBytes = 64 << 10;

    /// <summary>
    /// The maximum size of a listing page in bytes, which is several times the size of a page with 5,000 long names.
    /// </summary>
    const int MaxPageBytes = 32 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var response = await base.SendAsync(request, cancellationToken);
        try
        {
            if (!(allowAwsRedirects && IsAwsEndpoint(response.Headers.Location)))
                response.Headers.Remove("Location");
            // Object downloads are not buffered, because the caller limits how many bytes it reads.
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

    static bool IsList(Uri? uri) =>
        uri is not null
        && (
            uri.Query.Contains("list-type=", StringComparison.Ordinal)
            || uri.Query.Contains("comp=list", StringComparison.Ordinal)
            || uri.Query.Split('?', '&', '=').Any(word => word is "versions" or "versioning")
        );

    static bool IsAwsEndpoint(Uri? location) =>
        location is { IsAbsoluteUri: true }
        && location.Scheme == Uri.UriSchemeHttps
        && (
            location.Host.EndsWith(".amazonaws.com", StringComparison.OrdinalIgnoreCase)
            || location.Host.EndsWith(".amazonaws.com.cn", StringComparison.OrdinalIgnoreCase)
        );

    static async Task BufferAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var maxBytes = response.IsSuccessStatusCode ? MaxPageBytes : MaxErrorBytes;
        try
        {
            await response.Content.LoadIntoBufferAsync(maxBytes, cancellationToken);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            if (response.IsSuccessStatusCode)
                throw new IOException(
                    $"the response is larger than {maxBytes >> 20} MiB; check that the endpoint is an object storage"
                        + $" server"
                );
            // The status and the headers suffice to report the error.
            response.Content.Dispose();
            response.Content = new ByteArrayContent([]) { Headers = { ContentLength = 0 } };
        }
    }
}
