using System.CommandLine;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Links;

/// <summary>Reads the address and the credentials of a link's source.</summary>
static class SourceOptions
{
    /// <summary>
    /// Only these files are sent, and most are stored on every member. The directory may also hold secrets that the
    /// link does not need, such as a CA's key.
    /// </summary>
    static readonly string[] CredentialFiles = ["ca.crt", "tls.crt", "tls.key", "username", "password"];

    public static readonly Option<string> Credentials = new("--credentials-dir")
    {
        HelpName = "DIR",
        Description =
            "Directory with the credentials for the source, in the files ca.crt, tls.crt, tls.key, username"
            + " (default: root) and password. The password is used once, and the other files are stored in the"
            + " cluster.",
    };

    /// <param name="urls">The source's URLs, separated by commas.</param>
    public static Source Read(ParseResult parsed, string urls) =>
        new()
        {
            Urls = { urls.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) },
            Files = { parsed.GetValue(Credentials) is { } directory ? ReadCredentials(directory) : [] },
        };

    static Dictionary<string, ByteString> ReadCredentials(string directory)
    {
        try
        {
            var files = Directory
                .EnumerateFiles(directory)
                .Select(path => (Name: Path.GetFileName(path), Path: path))
                .Where(file => CredentialFiles.Contains(file.Name))
                .ToDictionary(file => file.Name, file => ByteString.CopyFrom(File.ReadAllBytes(file.Path)));
            return files.Count > 0
                ? files
                : throw new ConfigurationException(
                    $"{Credentials.Name}: {directory} has no credentials; the file names must be"
                        + $" {string.Join(", ", CredentialFiles)}"
                );
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ConfigurationException($"{Credentials.Name}: {directory} cannot be read: {e.Message}");
        }
    }
}
