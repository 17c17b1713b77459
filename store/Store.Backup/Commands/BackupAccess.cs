using System.Buffers;
using System.CommandLine;
using System.Text;
using System.Text.Json;
using Grpc.Core;
using Store.Backup.Administration;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Planning;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Rpc.Json;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>Performs a request of <c>store backup</c> at --location, or else sends it to a member.</summary>
static class BackupAccess
{
    public static readonly Option<string> FullInterval = Value(
        "--full-interval",
        "DURATION",
        "With --location, the agents' interval between full backups (default: 6h). A set without a successor counts"
            + " as running for two intervals after its last backup."
    );

    static readonly Option<string> Location = Vocabulary
            .Location("Work directly on this backup location instead of through a member.")
            .NonEmpty(),
        EncryptionKey = Value(
            "--encryption-key-file",
            "FILE",
            "File with the agent's encryption key. Requires --location."
        );

    public static readonly IReadOnlyList<Option> Options = [Location, EncryptionKey];

    public static async Task<AdministerResponse> SendAsync(ParseResult parsed, AdministerRequest request)
    {
        if (parsed.GetValue(Location) is { } location)
            return await RunAtAsync(location, parsed, request);
        if (
            ObjectStoreOptions
                .ForReading.Append(EncryptionKey)
                .Append(FullInterval)
                .FirstOrDefault(parsed.IsSpecified) is
            { } unexpected
        )
            throw new ConfigurationException($"{unexpected.Name} requires {Location.Name}");
        var result = new AdministerResponse();
        await ClientCommand.RunAsync(
            parsed,
            async connection =>
            {
                result = await BackupAdministration.SendAsync(
                    connection.Member,
                    request,
                    parsed.InvocationConfiguration.Error.WriteLine,
                    CancellationToken.None
                );
                return 0;
            },
            Explain
        );
        return result;
    }

    public static void Print(ParseResult parsed, AdministerResponse result)
    {
        var output = parsed.InvocationConfiguration.Output;
        if (UserInput.ReadFormat(parsed, "json") != "json")
        {
            output.WriteLine(string.Join('\n', BackupAdministration.Format(result)));
            return;
        }
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, MessageWriter.Options))
            MessageWriter.Write(json, result);
        output.WriteLine(Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    static async Task<AdministerResponse> RunAtAsync(string text, ParseResult parsed, AdministerRequest request)
    {
        if (ConnectionOptions.All.FirstOrDefault(parsed.IsSpecified) is { } unexpected)
            throw new ConfigurationException(
                $"{unexpected.Name} is for a member, and cannot be used with {Location.Name}"
            );
        var key = parsed.GetValue(EncryptionKey) is { } file ? BackupKey.Read(file) : null;
        var options = ObjectStoreOptions.WithPatience(parsed, ObjectStoreOptions.Read(parsed, Location.Name, text));
        using var target = new EncryptionGuard(options.Open(), hasKey: key is not null, allowsUnencrypted: true);
        var location = new ManagedLocation(target, key, TimeProvider.System)
        {
            FullInterval = parsed.GetDuration(FullInterval) ?? BackupSchedule.Default.FullInterval,
            IsReadOnly = parsed.IsSpecified(ObjectStoreOptions.AsOf),
            Progress = parsed.InvocationConfiguration.Error.WriteLine,
        };
        return await LocationOperations.RunAsync(location, request, CancellationToken.None);
    }

    static string? Explain(StatusCode? code) =>
        code switch
        {
            StatusCode.Unimplemented => BackupAdministration.Unsupported,
            StatusCode.PermissionDenied => "permission denied: managing backups requires the root role",
            _ => null,
        };
}
