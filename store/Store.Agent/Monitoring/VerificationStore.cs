using System.Text.Json;
using System.Text.Json.Serialization;
using Store.Agent.Format;
using Store.Agent.Targets;
using Store.Agent.Verification;

namespace Store.Agent.Monitoring;

/// <summary>
/// Stores a cluster's last verification result with its backups, so that the interval survives restarts and failovers.
/// The result is signed like a manifest.
/// </summary>
sealed class VerificationStore(IBackupTarget target, BackupKey? key)
{
    const int BytesMax = 4 << 10;

    /// <returns>Null when there is none, or none that counts.</returns>
    public async Task<VerificationResult?> ReadAsync(string folder, CancellationToken cancellationToken)
    {
        try
        {
            if (
                await target.GetAsync(BackupName.VerificationOf(folder), BytesMax, cancellationToken) is not { } content
            )
                return null;
            var text = SignedJson.Read(content);
            return
                text.Verify(key)
                && JsonSerializer.Deserialize(text.Json, VerificationJson.Default.StoredVerification)
                    is { Result: { } result } held
                && held.Folder == folder
                ? Sanitize(result)
                : null;
        }
        catch (Exception e) when (e is JsonException or BackupException { Failure: BackupFailure.Damaged })
        {
            return null;
        }
    }

    /// <summary>People read in a status what is wrong. Without a key, whoever can write to the location could choose
    /// the words.</summary>
    VerificationResult Sanitize(VerificationResult held) =>
        held.Problem is not { } problem ? held
        : key is null ? held with { Problem = "the drill failed; the log of the agent that held it says why" }
        : held with { Problem = UntrustedText.Line(problem) };

    /// <summary>The agent whose turn it is holds the drills, and the others find them at the location.</summary>
    public async Task<VerificationResult?> LastAsync(AgentStatus status, CancellationToken cancellationToken)
    {
        if (status.Turn || status.Folder.Length == 0)
            return status.LastDrill;
        try
        {
            return await ReadAsync(status.Folder, cancellationToken);
        }
        catch (BackupException)
        {
            return status.LastDrill;
        }
    }

    public Task WriteAsync(string folder, VerificationResult result, CancellationToken cancellationToken) =>
        target.PutAsync(
            BackupName.VerificationOf(folder),
            SignedJson.Write(
                JsonSerializer.Serialize(new(folder, result), VerificationJson.Default.StoredVerification),
                key
            ),
            cancellationToken
        );
}

/// <param name="Folder">Where it belongs: a record that was copied to another cluster's folder counts for nothing
/// there.</param>
sealed record StoredVerification(string Folder, VerificationResult Result);

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(StoredVerification))]
sealed partial class VerificationJson : JsonSerializerContext;
