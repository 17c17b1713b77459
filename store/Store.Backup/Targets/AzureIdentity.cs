using System.Net;
using Azure.Core;
using Azure.Core.Pipeline;
using Azure.Identity;
using Microsoft.Identity.Client;

namespace Store.Backup.Targets;

/// <summary>
/// Selects the Microsoft Entra ID identity: the pod's workload identity if it has a token file, and otherwise the
/// machine's managed identity. The Azure SDK caches the tokens and refreshes them before they expire.
/// </summary>
static class AzureIdentity
{
    /// <param name="metadata">The client for the server that issues the tokens of a managed identity.</param>
    /// <exception cref="FormatException">The environment variables are incomplete or invalid.</exception>
    public static TokenCredential FromEnvironment(Func<string, string?> variable, HttpClient http, HttpClient metadata)
    {
        var client = Optional("AZURE_CLIENT_ID");
        if (Optional("AZURE_FEDERATED_TOKEN_FILE") is not { } file)
        {
            var id = client is null
                ? ManagedIdentityId.SystemAssigned
                : ManagedIdentityId.FromUserAssignedClientId(client);
            return new ManagedIdentityCredential(
                new ManagedIdentityCredentialOptions(id)
                {
                    Transport = new HttpClientTransport(metadata),
                    Retry = { MaxRetries = 0 },
                }
            );
        }
        var authority = Optional("AZURE_AUTHORITY_HOST") is { } host ? new(host) : AzureAuthorityHosts.AzurePublicCloud;
        if (authority.Scheme != Uri.UriSchemeHttps)
            throw new FormatException("AZURE_AUTHORITY_HOST must start with https://");
        return new WorkloadIdentityCredential(
            new()
            {
                ClientId = Required("AZURE_CLIENT_ID"),
                TenantId = Required("AZURE_TENANT_ID"),
                TokenFilePath = file,
                AuthorityHost = authority,
                // Discovery contacts the public cloud, which the other clouds may be unable to reach.
                DisableInstanceDiscovery = true,
                Transport = new HttpClientTransport(http),
                Retry = { MaxRetries = 0 },
            }
        );

        string? Optional(string name) => variable(name) is { Length: > 0 } value ? value : null;

        string Required(string name) =>
            Optional(name) ?? throw new FormatException($"AZURE_FEDERATED_TOKEN_FILE requires {name}");
    }

    /// <summary>Classifies and describes a failure to get a token.</summary>
    public static RequestFailure FailureOf(AuthenticationFailedException failure)
    {
        var causes = new List<Exception>();
        for (Exception? cause = failure; cause is not null; cause = cause.InnerException)
            causes.Add(cause);
        var message =
            "found no Azure key, shared access signature or connection string, and cannot get a token for a workload"
            + $" identity or managed identity: {causes[^1].Message}";
        if (causes[^1] is FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
            return new(BackupFailure.Misconfigured, message);
        var status = causes.OfType<MsalServiceException>().FirstOrDefault()?.StatusCode ?? 0;
        return
            (HttpStatusCode)status
                is HttpStatusCode.BadRequest
                    or HttpStatusCode.Unauthorized
                    or HttpStatusCode.Forbidden
            ? new(BackupFailure.Denied, message)
            : new(BackupFailure.Unreachable, message) { IsBusy = RequestFailure.IsBusyStatus(status) };
    }
}
