using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The image that a cluster runs, put together from its spec and the operator's default.</summary>
public static class StoreImage
{
    /// <summary>The spec's image as it is written, else the operator's default; where the tag is left open, it is the
    /// spec's version.</summary>
    public static string Of(StoreClusterSpec spec, string defaultImage)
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

    /// <summary>Without tag and digest.</summary>
    public static string Repository(string image) => Split(image.Split('@')[0]).Repository;

    /// <summary>In <c>host:5000/store:1.0</c> only the colon after the last slash begins a tag.</summary>
    static (string Repository, string Tag) Split(string image)
    {
        var colon = image.LastIndexOf(':');
        return colon > image.LastIndexOf('/') ? (image[..colon], image[(colon + 1)..]) : (image, "");
    }
}
