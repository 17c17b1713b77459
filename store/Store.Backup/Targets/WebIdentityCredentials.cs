using Amazon;
using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;

namespace Store.Backup.Targets;

/// <summary>
/// Obtains AWS credentials with the pod's ServiceAccount token (IRSA). The SDK's own provider requires reflection,
/// which Native AOT does not support.
/// </summary>
/// <param name="endpoint">The STS endpoint, or <c>null</c> to use the AWS default.</param>
sealed class WebIdentityCredentials(string role, string tokenFile, string session, Uri? endpoint)
    : RefreshingAWSCredentials
{
    /// <summary>
    /// Creates the credentials from environment variables. Returns <c>null</c> if no web identity token is configured.
    /// </summary>
    public static WebIdentityCredentials? FromEnvironment(Func<string, string?> variable) =>
        variable("AWS_ROLE_ARN") is { Length: > 0 } role
        && variable("AWS_WEB_IDENTITY_TOKEN_FILE") is { Length: > 0 } file
            ? new(
                role,
                file,
                variable("AWS_ROLE_SESSION_NAME") is { Length: > 0 } session ? session : "store-agent",
                variable("AWS_ENDPOINT_URL_STS") is { Length: > 0 } url ? new Uri(url) : null
            )
            : null;

    /// <summary>
    /// Lets the SDK refresh in the background well before the expiry, and keep the credentials if that fails.
    /// </summary>
    protected override bool UsesManagedRefreshLifecycle => true;

    protected override CredentialsRefreshState GenerateNewCredentials() =>
        GenerateNewCredentialsAsync().GetAwaiter().GetResult();

    protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync()
    {
        using var service = new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), Configuration());
        var response = await service.AssumeRoleWithWebIdentityAsync(
            new AssumeRoleWithWebIdentityRequest
            {
                RoleArn = role,
                RoleSessionName = session,
                WebIdentityToken = await ReadAsync(),
            }
        );
        var credentials = response.Credentials;
        return new(
            new ImmutableCredentials(credentials.AccessKeyId, credentials.SecretAccessKey, credentials.SessionToken),
            credentials.Expiration ?? DateTime.UtcNow.AddMinutes(15)
        );
    }

    /// <summary>Reads the token for every refresh, because the kubelet rotates it periodically.</summary>
    async Task<string> ReadAsync()
    {
        try
        {
            return (await File.ReadAllTextAsync(tokenFile)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{tokenFile}: cannot read the ServiceAccount token specified by AWS_WEB_IDENTITY_TOKEN_FILE:"
                    + $" {e.Message}",
                e
            );
        }
    }

    AmazonSecurityTokenServiceConfig Configuration()
    {
        var configuration = new AmazonSecurityTokenServiceConfig();
        if (endpoint is not null)
            configuration.ServiceURL = endpoint.ToString();
        else
            configuration.RegionEndpoint ??= RegionEndpoint.USEast1;
        return configuration;
    }
}
