namespace Kubernetes.Tests;

/// <summary>Provides the image of another version of the store.</summary>
static class VersionImage
{
    /// <summary>Builds an image from the directory of an executable, and loads it into the cluster's nodes.</summary>
    /// <returns>The name of the image.</returns>
    public static async Task<string> LoadAsync(string store, string tag)
    {
        var directory = Directory.CreateTempSubdirectory("store-image-");
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PROGRAMS"] = "made",
            ["BASES"] = "local",
            ["STORE_BIN"] = store,
            ["IMAGE_DIR"] = directory.FullName,
            ["TAG"] = tag,
        };
        try
        {
            var limit = TimeSpan.FromMinutes(5);
            (await Shell.RunAsync(Repository.At(".ci/images"), ["store"], variables, limit)).Succeeded();
            var archive = Path.Combine(directory.FullName, "store.tar");
            (await Shell.RunAsync(Repository.At(".ci/demo"), ["load", archive], null, limit)).Succeeded();
            return $"localhost/store:{tag}";
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }
}
