using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Resolves the image that a cluster runs from its spec and the operator's default.</summary>
public static class StoreImage
{
    /// <summary>
    /// Returns the image from spec.image, or the operator's default image if spec.image is not set. If spec.image has
    /// no tag or digest, spec.version is used as the tag. If spec.version is not set either, the default tag is used.
    /// </summary>
    public static string Resolve(StoreClusterSpec spec, string defaultImage)
    {
        var (repository, defaultTag) = Split(defaultImage);
        if (spec.Image is { } image)
        {
            if (image.Contains('@', StringComparison.Ordinal) || Split(image).Tag.Length > 0)
                return image;
            repository = image;
        }

        var tag = spec.Version ?? defaultTag;
        return tag.Length == 0 ? repository : $"{repository}:{tag}";
    }

    /// <summary>Returns the image name without its tag and digest.</summary>
    public static string Repository(string image) => Split(image.Split('@')[0]).Repository;

    /// <summary>
    /// Splits an image into repository and tag. In <c>host:5000/store:1.0</c>, only the colon after the last slash
    /// starts the tag.
    /// </summary>
    static (string Repository, string Tag) Split(string image)
    {
        var colon = image.LastIndexOf(':');
        return colon > image.LastIndexOf('/') ? (image[..colon], image[(colon + 1)..]) : (image, "");
    }
}
