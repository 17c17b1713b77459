using System.Net;

namespace Store.Tls;

/// <summary>
/// Replaces the failures of a forward proxy with an <see cref="HttpRequestException"/> that names the proxy and the
/// remedy. They would otherwise look like failures of the server.
/// </summary>
/// <param name="proxies">The rules that the inner handler uses.</param>
public sealed class ProxyErrorHandler(IWebProxy proxies) : DelegatingHandler
{
    /// <summary>Describes a failed connection through a proxy.</summary>
    /// <param name="status">The status with which the proxy responded, if any.</param>
    /// <param name="cause">The error, if the proxy did not respond.</param>
    public static string Describe(Uri proxy, Uri url, HttpStatusCode? status, string cause)
    {
        var variable = url.Scheme is "https" or "wss" ? "HTTPS_PROXY" : "HTTP_PROXY";
        var remedy = status switch
        {
            null => $"correct {variable}",
            HttpStatusCode.ProxyAuthenticationRequired => $"put a valid user and password in the URL in {variable}",
            _ => $"allow {url.Host}:{url.Port} on the proxy",
        };
        return $"cannot connect through the proxy {proxy.Host}:{proxy.Port}:"
            + $" {(status is null ? cause.TrimEnd('.') : $"it responded with status {(int)status}")}; {remedy}, or add"
            + $" {url.DnsSafeHost} to NO_PROXY";
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var url = request.RequestUri!;
        if (proxies.IsBypassed(url) || proxies.GetProxy(url) is not { } proxy)
            return await base.SendAsync(request, cancellationToken);
        HttpResponseMessage response;
        try
        {
            response = await base.SendAsync(request, cancellationToken);
        }
        catch (HttpRequestException e)
            when (e.HttpRequestError
                    is HttpRequestError.ProxyTunnelError
                        or HttpRequestError.ConnectionError
                        or HttpRequestError.NameResolutionError
            )
        {
            throw Failure(e.StatusCode, e.GetBaseException().Message);
        }
        catch (OperationCanceledException e) when (e.InnerException is TimeoutException)
        {
            throw Failure(status: null, "the connection timed out");
        }
        if (!IsFromProxy(response, url))
            return response;
        using (response)
            throw Failure(response.StatusCode, cause: "");

        // There is no inner exception, because callers report the innermost message.
        HttpRequestException Failure(HttpStatusCode? status, string cause) =>
            new(HttpRequestError.ProxyTunnelError, Describe(proxy, url, status, cause));
    }

    /// <summary>A plaintext request has no tunnel, so the proxy rejects it with an error page of its own.</summary>
    static bool IsFromProxy(HttpResponseMessage response, Uri url) =>
        response.StatusCode switch
        {
            HttpStatusCode.ProxyAuthenticationRequired => true,
            HttpStatusCode.Forbidden or >= HttpStatusCode.InternalServerError => url.Scheme == Uri.UriSchemeHttp
                && response.Content.Headers.ContentType?.MediaType == "text/html",
            _ => false,
        };
}
