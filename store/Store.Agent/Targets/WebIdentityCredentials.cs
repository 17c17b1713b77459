using Amazon;
using Amazon.Runtime;
using Amazon.SecurityToken;
using Amazon.SecurityToken.Model;

namespace Store.Agent.Targets;

/// <summary>
/// AWS credentials from the pod's ServiceAccount token (IRSA). The SDK's own provider needs reflection, which Native
/// AOT lacks.
/// </summary>
/// <param name="endpoint">Of the service that gives them; Amazon's own when null.</param>
sealed class WebIdentityCredentials(string role, string tokenFile, string session, Uri? endpoint)
    : RefreshingAWSCredentials
{
    /// <summary>Null where the platform offers no such token.</summary>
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

    protected override CredentialsRefreshState GenerateNewCredentials() =>
        GenerateNewCredentialsAsync().GetAwaiter().GetResult();

    protected override async Task<CredentialsRefreshState> GenerateNewCredentialsAsync()
    {
        using var service = new AmazonSecurityTokenServiceClient(new AnonymousAWSCredentials(), Configuration());
        var answer = await service.AssumeRoleWithWebIdentityAsync(
            new AssumeRoleWithWebIdentityRequest
            {
                RoleArn = role,
                RoleSessionName = session,
                WebIdentityToken = await ReadAsync(),
            }
        );
        var given = answer.Credentials;
        return new(
            new ImmutableCredentials(given.AccessKeyId, given.SecretAccessKey, given.SessionToken),
            given.Expiration ?? DateTime.UtcNow.AddMinutes(15)
        );
    }

    /// <summary>The kubelet replaces it from time to time.</summary>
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
                $"{tokenFile}: the ServiceAccount's token cannot be read: {e.Message};"
                    + " AWS_WEB_IDENTITY_TOKEN_FILE names it",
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
