using System.Formats.Tar;
using System.Text;

namespace Kubernetes.Tests;

/// <summary>
/// Provides the store image under a second tag, which triggers a rolling update without changing the image's content.
/// </summary>
static class RetaggedImage
{
    public const string Tag = "new";

    /// <summary>Loads <c>localhost/store:new</c> into the cluster's nodes.</summary>
    public static async Task LoadAsync(CancellationToken cancellationToken)
    {
        var archive = Path.Combine(Path.GetTempPath(), $"store-{Guid.NewGuid():n}.tar");
        try
        {
            await WriteAsync(Path.Combine(Repository.Root, "out/images/store.tar"), archive, cancellationToken);
            (
                await Shell.RunAsync(
                    Path.Combine(Repository.Root, ".ci/demo"),
                    ["load", archive],
                    null,
                    TimeSpan.FromMinutes(3),
                    cancellationToken: cancellationToken
                )
            ).Succeeded();
        }
        finally
        {
            File.Delete(archive);
        }
    }

    /// <summary>
    /// Copies the image archive and changes only the image name. An OCI layout stores the name in its index, and a
    /// <c>docker save</c> archive stores it in its manifest.
    /// </summary>
    static async Task WriteAsync(string from, string to, CancellationToken cancellationToken)
    {
        await using var source = File.OpenRead(from);
        await using var target = File.Create(to);
        await using var reader = new TarReader(source);
        await using var writer = new TarWriter(target, TarEntryFormat.Pax);
        while (await reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
        {
            if (entry.Name.TrimStart('.', '/') is "index.json" or "manifest.json")
            {
                using var text = new StreamReader(entry.DataStream!);
                var renamed = (await text.ReadToEndAsync(cancellationToken)).Replace(
                    "localhost/store:dev",
                    $"localhost/store:{Tag}",
                    StringComparison.Ordinal
                );
                entry.DataStream = new MemoryStream(Encoding.UTF8.GetBytes(renamed));
            }
            await writer.WriteEntryAsync(entry, cancellationToken);
        }
    }
}
