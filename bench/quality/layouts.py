"""Arranges a subset of a public dataset, with fixed splits, in a format that Thaw reads."""
import collections, csv, hashlib, json, pathlib, random, re, shutil, sys
import numpy as np
from PIL import Image

options = json.load(open(sys.argv[1]))
source, out = pathlib.Path(options['source']), pathlib.Path(options['out'])


def shuffled(items):
    items = list(items)
    random.Random(0).shuffle(items)
    return items


def divide(items, **counts):
    """Yields (split, item): consecutive items for each split, in the order of the arguments."""
    return zip((split for split, count in counts.items() for _ in range(count)), items)


def by_label(pairs):
    groups = collections.defaultdict(list)
    for item, label in pairs:
        groups[label].append(item)
    return groups.items()


def target(*parts):
    file = out.joinpath('data', *parts)
    file.parent.mkdir(parents=True, exist_ok=True)
    return file


def write_table(header, rows):
    with open(out / 'data.csv', 'w', newline='') as file:
        csv.writer(file).writerows([header, *rows])


def write_texts(rows):
    write_table(('text', 'label', 'split'), sorted(rows, key=lambda row: ('train', 'valid', 'test').index(row[2])))


def write_voc(images, annotations):
    for split, image in images:
        for file in (image, source / annotations / f'{image.stem}.xml'):
            shutil.copy(file, target(split, file.name))


def distinct_photos():
    files = sorted(source.glob('images/*.jpg'))
    return shuffled(sorted({hashlib.sha256(file.read_bytes()).digest(): file for file in files}.values()))


def banking():
    def sample(name, **counts):
        rows = csv.DictReader(open(source / 'banking_data' / name, newline=''))
        for label, texts in by_label((row['text'].strip(), row['category']) for row in rows):
            yield from ((text, label, split) for split, text in divide(shuffled(texts), **counts))
    write_texts([*sample('train.csv', train=10, valid=2), *sample('test.csv', test=10)])


def all_banking():
    write_texts((row['text'].strip(), row['category'], split) for split in ('train', 'test')
                for row in csv.DictReader(open(source / 'banking_data' / f'{split}.csv', newline='')))


def reviews():
    files = shuffled(sorted(source.glob('aclImdb/test/*/*.txt')))
    write_texts((file.read_text(), file.parent.name, split) for split, file in divide(files, train=800, valid=100, test=100))


def clinc():
    data = json.load(open(source / 'data/data_small.json'))
    parts = (('train', 'train', 5), ('val', 'valid', 1), ('test', 'test', 4))
    write_texts((text, label, split) for key, split, count in parts
                for label, texts in by_label(data[key]) for text in shuffled(texts)[:count])


def tweets():
    texts, labels = ((source / f'datasets/sentiment/val_{part}.txt').read_text().split('\n') for part in ('text', 'labels'))
    rows = shuffled((text.strip(), ('negative', 'neutral', 'positive')[int(label)]) for text, label in zip(texts, labels) if label)
    write_texts((*row, split) for split, row in divide(rows, train=600, valid=75, test=500))


def emotions():
    names = ('anger', 'joy', 'optimism', 'sadness')
    lines = lambda name, part: (source / f'datasets/emotion/{name}_{part}.txt').read_text().split('\n')
    write_texts((text.strip(), names[int(label)], split) for name, split in (('train', 'train'), ('val', 'valid'), ('test', 'test'))
                for text, label in zip(lines(name, 'text'), lines(name, 'labels')) if label)


def intents():
    data = json.load(open(source / 'data/data_small.json'))
    with open(out / 'data.jsonl', 'w') as file:
        train, valid, test = (shuffled(row for row in data[key] if len(row[0]) <= 60) for key in ('train', 'val', 'test'))
        for split, rows in (('train', (train + valid[32:])[:4096]), ('valid', valid[:32]), ('test', test[:768])):
            for text, label in rows:
                turns = (('system', 'Intent'), ('user', text), ('assistant', label.replace('_', ' ')))
                print(json.dumps({'messages': [{'role': role, 'content': content} for role, content in turns], 'split': split}), file=file)


def cifar():
    chosen = [*divide(shuffled(sorted(source.glob('train/*/*.jpg'))), train=32768, valid=500),
              *(('test', file) for file in source.glob('test/*/*.jpg'))]
    for split, file in chosen:
        shutil.copy(file, target(split, file.parent.name, file.name))


def eurosat():
    for split, file in divide(shuffled(sorted(source.glob('data/EuroSAT_RGB/*/*.jpg'))), train=20500, valid=1500, test=5000):
        shutil.copy(file, target(split, file.parent.name, file.name))


def emojis():
    # The published training set has only 45,000 tweets, so all splits are divided again.
    lines = lambda name, part: (source / f'datasets/emoji/{name}_{part}.txt').read_text().split('\n')
    labels = {text.strip(): f'emoji-{label}' for name in ('train', 'val', 'test')
              for text, label in zip(lines(name, 'text'), lines(name, 'labels')) if label and text.strip()}
    write_texts((*row, split) for split, row in divide(shuffled(labels.items()), train=81000, valid=3000, test=15000))


def wikigold():
    articles = shuffled((source / 'data/wikigold/CONLL-format/data/wikigold.conll.txt').read_text().split('-DOCSTART- O'))
    with open(out / 'data.jsonl', 'w') as file:
        for split, count in (('train', 400), ('valid', 60), ('test', 250)):
            sentences = []
            while len(sentences) < count:
                sentences += [text for text in articles.pop().strip().split('\n\n') if text][:10]
            for sentence in sentences[:count]:
                tokens, tags = zip(*(line.split(' ') for line in sentence.split('\n')))
                # The source has no B- tags.
                tags = [tag if tag in ('O', before) else 'B' + tag[1:] for before, tag in zip(('O', *tags), tags)]
                print(json.dumps(dict(tokens=tokens, tags=tags, split=split)), file=file)


def btc():
    # Tweets with characters that the tokenizer drops would have words without a token.
    texts = (source / 'data/BTC/CONLL-format/data/h.conll').read_text().strip().split('\n\n')
    tweets = shuffled(text for text in dict.fromkeys(texts) if re.fullmatch(r'([!-~]+\t\S+\n?)+', text))
    with open(out / 'data.jsonl', 'w') as file:
        for split, tweet in divide(tweets, train=400, valid=60, test=400):
            tokens, tags = zip(*(line.split('\t') for line in tweet.split('\n')))
            print(json.dumps(dict(tokens=tokens, tags=tags, split=split)), file=file)


def groceries():
    for part, counts in (('train', dict(train=10, valid=2)), ('test', dict(test=10))):
        for kind in sorted((source / 'dataset' / part / 'Fruit').iterdir()):
            for split, image in divide(shuffled(sorted(kind.rglob('*.jpg'))), **counts):
                shutil.copy(image, target(split, kind.name, image.name))


def tiles():
    # Each tile has several exposures with consecutive numbers, which stay in one split.
    for kind in ('Blowhole', 'Break', 'Crack', 'Uneven'):
        images = sorted(source.glob(f'MT_{kind}/Imgs/*.jpg'), key=lambda file: int(file.stem.split('_')[-1]))
        exposures = [int(file.stem[3]) for file in images]
        tile_numbers = np.cumsum([0, *(np.diff(exposures) <= 0)])
        for image, number in zip(images, tile_numbers):
            split = 'test' if number % 3 == 0 else 'valid' if number % 9 == 1 else 'train'
            shutil.copy(image, target(split, kind, image.name))


def solar():
    folder = source / 'src/elpv_dataset/data'
    rows = [line.split() for line in (folder / 'labels.csv').read_text().splitlines()]
    for label, images in by_label((folder / name, 'defective' if float(p) > 0.5 else 'functional') for name, p, _ in rows):
        for split, image in divide(shuffled(images), train=100, valid=12, test=100):
            shutil.copy(image, target(split, label, image.name))


def all_solar():
    folder = source / 'src/elpv_dataset/data'
    rows = shuffled(line.split() for line in (folder / 'labels.csv').read_text().splitlines())
    for split, (name, p, _) in divide(rows, train=2016, valid=250, test=358):
        shutil.copy(folder / name, target(split, 'defective' if float(p) > 0 else 'functional', pathlib.Path(name).name))


def brains():
    # The published test set comes from other sources than its training set, so only the training set is used.
    files = sorted(source.glob('Training/*/*.jpg'))
    distinct = shuffled(sorted({Image.open(file).convert('L').resize((16, 16)).tobytes(): file for file in files}.values()))
    for split, file in divide(distinct, train=2016, valid=250, test=len(distinct)):
        shutil.copy(file, target(split, file.parent.name, file.name))


def characters():
    # Each character was drawn by 20 people, and each person is in one split.
    shutil.unpack_archive(source / 'python/images_background_small2.zip', source)
    for character in source.glob('images_background_small2/*/character*'):
        for split, image in divide(sorted(character.glob('*.png')), train=13, valid=2, test=5):
            shutil.copy(image, target(split, f'{character.parent.name}-{character.name}', image.name))


def fights():
    # Source videos are assigned to three quotas per class; cross-validation then uses all selected clips.
    quotas, used, rows = (50, 8, 40), collections.Counter(), []
    for part in shuffled((source / 'videos.txt').read_text().split('http')):
        names = re.findall(r'^(?:no)?fi\d+', part, re.M)
        clips = [clip for name in names for clip in source.glob(f'*/{name}.mp4')]
        quota = max(quotas, key=lambda size: (sum(used[size, clip.parent] < size for clip in clips), -size))
        for clip in clips:
            if used[quota, clip.parent] < quota:
                used[quota, clip.parent] += 1
                shutil.copy(clip, target(clip.name))
                rows.append((f'data/{clip.name}', clip.parent.name, f'source-{names[0]}'))
    write_table(('path', 'label', 'group'), rows)


def workouts():
    # The repository's own splits share groups of clips. Groups 1 to 7 are UCF101's first test set.
    for (label, group), clips in by_label((clip, re.match(r'v_(\w+)_g(\d+)_', clip.name).groups())
                                          for clip in sorted(source.rglob('*.avi'), key=lambda clip: clip.name)):
        split = 'test' if int(group) <= 7 else 'valid' if int(group) <= 9 else 'train'
        for clip in clips[:2 if split == 'test' else 1]:
            shutil.copy(clip, target(split, label, clip.name))


def all_workouts():
    for clip in source.rglob('*.avi'):
        label, group = re.match(r'v_(\w+)_g(\d+)_', clip.name).groups()
        shutil.copy(clip, target('test' if int(group) <= 7 else 'valid' if int(group) <= 9 else 'train', label, clip.name))


def dark():
    # The clips of a class come from only two to four recordings, so the validation set shares them with the training set.
    folder = source / 'Ass2_HAR/data'
    rows = lambda name: [line.split('\t') for line in (folder / name).read_text().splitlines()]
    names = dict(rows('mapping_table_23.txt'))
    for label in names.values():
        for split, clip in divide(shuffled(sorted(folder.glob(f'train/{label}/*.mp4'))), train=22, valid=3):
            shutil.copy(clip, target(split, label, clip.name))
    for _, label, name in rows('validate.txt'):
        shutil.copy(folder / 'validate' / name, target('test', names[label], name))


def tennis():
    # Clips with neighboring numbers share scenes, so the test set is taken from the other end.
    for stroke in sorted(source.glob('tennis_dataset/*/')):
        clips = sorted(stroke.glob('*.mp4'), key=lambda clip: int(re.search(r'\d+', clip.stem)[0]))
        for split, clip in [*divide(clips, train=20, valid=3), *divide(clips[-14:], test=14)]:
            shutil.copy(clip, target(split, stroke.name, clip.name))


def lips(kind):
    # Each speaker is in one split.
    for clip in sorted(source.glob(f'cropped/*/{kind}s/*/*')):
        speaker, _, number, take = clip.parts[-4:]
        split = 'test' if speaker in ('F05', 'F10', 'M04') else 'valid' if speaker == 'M07' else 'train'
        shutil.copytree(clip, target(split, f'{kind}-{number}', f'{speaker}-{take}'))


def words():
    lips('word')


def phrases():
    lips('phrase')


def grid():
    # The first three words of each sentence. A clip has the eight frames around the word's middle, so its length is no clue.
    import av
    for split, video in divide(shuffled(sorted(source.glob('data/s1/*.mpg'))), train=700, valid=100, test=200):
        lines = map(str.split, (source / f'data/alignments/s1/{video.stem}.align').read_text().splitlines())
        spoken = [(max(0, (int(start) + int(end)) // 2000 - 4), word) for start, end, word in lines if word not in ('sil', 'sp')][:3]
        with av.open(str(video)) as container:
            frames = list(container.decode(video=0))
        for first, word in spoken:
            for number, frame in enumerate(frames[first:first + 8]):
                frame.to_image().crop((112, 184, 208, 248)).save(target(split, word, video.stem, f'{number}.jpg'), quality=95)


def raccoons():
    write_voc(divide(distinct_photos(), test=50, valid=20, train=126), 'annotations')


def kangaroos():
    write_voc(divide(distinct_photos(), test=40, valid=15, train=80), 'annots')
    # This JPEG is truncated. Removing it gives Thaw and the recipe the same images.
    for suffix in ('jpg', 'xml'):
        target('train', f'00090.{suffix}').unlink()


def cells():
    for name, counts in (('train', dict(train=100)), ('val', dict(valid=20)), ('test', dict(test=50))):
        stems = sorted((source / f'BCCD/ImageSets/Main/{name}.txt').read_text().split())
        write_voc(divide((source / f'BCCD/JPEGImages/{stem}.jpg' for stem in stems), **counts), 'BCCD/Annotations')


def crops():
    size = (384, 288)
    for split, number in divide(shuffled(range(1, 61)), train=34, valid=6, test=20):
        name = f'{number:03}.png'
        Image.open(source / f'images/{number:03}_image.png').resize(size, Image.BICUBIC).save(target(split, 'images', name))
        colors = np.array(Image.open(source / f'annotations/{number:03}_annotation.png').convert('RGB').resize(size, Image.NEAREST))
        mask = np.select([colors[..., 1] > 127, colors[..., 0] > 127], [1, 2])
        Image.fromarray(mask.astype('uint8')).save(target(split, 'masks', name))
    target('classes.txt').write_text('background\ncrop\nweed\n')


def streets():
    for part, split, count in (('train', 'train', 100), ('val', 'valid', 20), ('test', 'test', 60)):
        images = sorted(source.glob(f'CamVid/{part}/*.png'))
        for image in (images[i * len(images) // count] for i in range(count)):
            shutil.copy(image, target(split, 'images', image.name))
            shutil.copy(source / f'CamVid/{part}annot' / image.name, target(split, 'masks', image.name))
    names = 'sky building pole road pavement tree sign fence car pedestrian bicyclist other'
    target('classes.txt').write_text(names.replace(' ', '\n') + '\n')


def cracks():
    from scipy.io import loadmat
    for split, file in divide(shuffled(sorted(source.glob('groundTruth/*.mat'))), train=28, valid=6, test=24):
        shutil.copy(source / f'image/{file.stem}.jpg', target(split, 'images', f'{file.stem}.jpg'))
        # Segment 2 is the crack. Higher numbers are areas of road that cracks enclose.
        mask = loadmat(file)['groundTruth']['Segmentation'][0, 0] == 2
        Image.fromarray(mask.astype('uint8')).save(target(split, 'masks', f'{file.stem}.png'))
    target('classes.txt').write_text('background\ncrack\n')


out.mkdir(parents=True)
globals()[options['layout']]()
print('{}')
