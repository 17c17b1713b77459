using System.Text.Json;
using System.Text.Json.Serialization;
using Store.Storage.Files;

namespace Store.Replication.Access;

/// <summary>Keeps a <see cref="SourceAccess"/> in the data directory, for a start while the source is down.</summary>
public sealed class SourceAccessFile(string dataDirectory)
{
    readonly string path = Path.Combine(dataDirectory, "source-access.json");

    /// <summary>A damaged file counts as a source that requires certificates, until the source is reached.</summary>
    public SourceAccess Read()
    {
        if (!File.Exists(path))
            return SourceAccess.Unknown;
        var damaged = SourceAccess.Unknown with { Certificate = CertificateRule.Required };
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(path), SourceAccessJson.Default.SourceAccess)
                ?? damaged;
        }
        catch (JsonException)
        {
            return damaged;
        }
    }

    public void Write(SourceAccess access)
    {
        if (access == SourceAccess.Unknown)
            File.Delete(path);
        else
            Disk.WriteAtomically(
                path,
                JsonSerializer.SerializeToUtf8Bytes(access, SourceAccessJson.Default.SourceAccess)
            );
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(SourceAccess))]
sealed partial class SourceAccessJson : JsonSerializerContext;
