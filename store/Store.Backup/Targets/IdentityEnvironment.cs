namespace Store.Backup.Targets;

/// <summary>The variables, clock and network with which a target finds and uses a cloud identity.</summary>
/// <param name="Route">Wraps each HTTP handler that the target creates.</param>
sealed record IdentityEnvironment(
    Func<string, string?> Variable,
    TimeProvider Time,
    Func<HttpMessageHandler, HttpMessageHandler> Route
)
{
    public static readonly IdentityEnvironment Process = new(
        Environment.GetEnvironmentVariable,
        TimeProvider.System,
        handler => handler
    );

    /// <summary>Creates a client whose requests are limited only by their cancellation tokens.</summary>
    /// <param name="useProxy">
    /// <c>false</c> for a metadata server. It has no TLS, and identifies its caller by the source address.
    /// </param>
    public HttpClient CreateClient(ServerConnector connector, TimeSpan requestTimeout, bool useProxy)
    {
        var timeout = requestTimeout / 6;
        var handler = useProxy ? connector.CreateHandler(timeout) : connector.CreateDirectHandler(timeout);
        return new(new BoundedResponseHandler(Route(handler), allowAwsRedirects: false))
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }
}
