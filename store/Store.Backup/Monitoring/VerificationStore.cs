using System.Text.Json;
using System.Text.Json.Serialization;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Backup.Verification;
using Store.Client;

namespace Store.Backup.Monitoring;

/// <summary>
/// Stores a cluster's last verification result next to its backups, so that restarts and failovers do not reset the
/// verification schedule. The result is signed like a manifest.
/// </summary>
sealed class VerificationStore(IBackupTarget target, BackupKey? key)
{
    const int MaxBytes = 4 << 10;

    /// <summary>Returns whether a backup ID belongs to a clone, which stores its results in the same object.</summary>
    public Func<string?, bool> IsForeign { get; init; } = _ => false;

    /// <summary>Reads the last verification result. Returns <c>null</c> if it is missing or invalid.</summary>
    public async Task<VerificationResult?> ReadAsync(string directory, CancellationToken cancellationToken)
    {
        try
        {
            if (
                await target.GetAsync(BackupName.VerificationOf(directory), MaxBytes, cancellationToken)
                is not { } content
            )
                return null;
            var text = SignedJson.Read(content);
            return
                text.Verify(key)
                && JsonSerializer.Deserialize(text.Json, VerificationJson.Default.StoredVerification)
                    is { Result: { } result } stored
                && stored.Directory == directory
                && !IsForeign(result.FullBackup)
                ? Sanitize(result)
                : null;
        }
        catch (Exception e) when (e is JsonException or BackupException { Failure: BackupFailure.Damaged })
        {
            return null;
        }
    }

    /// <summary>
    /// Sanitizes the error message, which users see in the status. If no encryption key is configured, the message is
    /// replaced with a generic one, because anyone with write access to the backup location could have forged it.
    /// </summary>
    VerificationResult Sanitize(VerificationResult stored) =>
        stored.Problem is not { } problem ? stored
        : key is null
            ? stored with
            {
                Problem = "restore verification failed; for details, see the log of the agent that ran it",
            }
        : stored with { Problem = UntrustedText.Line(problem) };

    /// <summary>
    /// Returns the last verification result. The active agent runs the verifications, so the other agents read the
    /// result from the backup target.
    /// </summary>
    public async Task<VerificationResult?> LastAsync(AgentStatus status, CancellationToken cancellationToken)
    {
        if (status.Active || status.Directory.Length == 0)
            return status.LastVerification;
        try
        {
            return await ReadAsync(status.Directory, cancellationToken);
        }
        catch (BackupException)
        {
            return status.LastVerification;
        }
    }

    public Task WriteAsync(string directory, VerificationResult result, CancellationToken cancellationToken) =>
        target.PutAsync(
            BackupName.VerificationOf(directory),
            SignedJson.Write(
                JsonSerializer.Serialize(new(directory, result), VerificationJson.Default.StoredVerification),
                key
            ),
            cancellationToken
        );
}

/// <summary>The stored form of a verification result.</summary>
/// <param name="Directory">
/// The directory of the verified cluster. A record that was copied to another cluster's directory is ignored.
/// </param>
sealed record StoredVerification(string Directory, VerificationResult Result);

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(StoredVerification))]
sealed partial class VerificationJson : JsonSerializerContext;
