using Store.Client;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Performs the operations that need only the location, for a command or for an agent.</summary>
static class LocationOperations
{
    public static Task<AdministerResponse> RunAsync(
        ManagedLocation location,
        AdministerRequest request,
        CancellationToken cancellationToken
    ) =>
        request.Operation switch
        {
            BackupAdministration.List => BackupListing.ListAsync(location, request, cancellationToken),
            BackupAdministration.Keep => BackupHolds.KeepAsync(location, request, cancellationToken),
            BackupAdministration.Release => BackupHolds.ReleaseAsync(location, request, cancellationToken),
            BackupAdministration.Verify => new LocationVerifier(location).RunAsync(request, cancellationToken),
            BackupAdministration.Expire when request.BackupSet.Length > 0 => SetRemoval.RunAsync(
                location,
                request,
                cancellationToken
            ),
            BackupAdministration.Expire => BackupExpiry.RunAsync(location, request, cancellationToken),
            _ => throw new BackupException(BackupFailure.Misconfigured, "the backup agent lacks this operation"),
        };
}
