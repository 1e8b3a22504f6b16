/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Text to tree. The scanner yields one statement at a time; open sections are kept on a stack of
 * bounded depth. Sections that occur several times (interface, node, logger_subsys ...) get their
 * number or name into the path: at their opening line if it is counted, at their closing line if
 * one of their own items holds it.
 */
#include "controlplane/config/parse/conf_parse.h"

#include "controlplane/config/parse/conf_normalise.h"
#include "controlplane/config/parse/conf_scan.h"
#include "controlplane/config/parse/conf_text.h"
#include "dataplane/transport/crypto/secret.h"
#include "rings/base/assert.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Sections whose entries are not simply stored under the section's path. */
enum frame_kind {
	FRAME_PLAIN,
	FRAME_LINK,       /* numbered by its item linknumber */
	FRAME_MEMBER,     /* counted inside its interface; one kind of item */
	FRAME_NODELIST,   /* restarts the count of nodes */
	FRAME_NODE,       /* counted */
	FRAME_SUBSYS,     /* named by its item subsys */
	FRAME_LOG_DAEMON, /* named by its items name and subsys */
	FRAME_UIDGID,     /* each item counted */
};

static const struct {
	const char *section;
	enum frame_kind kind;
} special[] = {
	{"totem.interface", FRAME_LINK},
	{"dpdk.port", FRAME_LINK},
	{"totem.interface.member", FRAME_MEMBER},
	{"nodelist", FRAME_NODELIST},
	{"nodelist.node", FRAME_NODE},
	{"logging.logger_subsys", FRAME_SUBSYS},
	{"logging.logging_daemon", FRAME_LOG_DAEMON},
	{"uidgid", FRAME_UIDGID},
};

struct frame {
	enum frame_kind kind;
	size_t outer_len; /* bytes of path before this section */
	size_t path_len;  /* bytes of path of this section */
	size_t first;     /* first entry of the tree that is inside */
	uint32_t line;    /* of its name */
};

struct parser {
	struct cn_conf_tree *t;
	struct cn_conf_diags *d;
	const char *file;
	uint32_t line;
	enum cn_conf_scope scope;
	uint32_t n_nodes;   /* nodes of the open nodelist so far */
	uint32_t n_members; /* members of the open interface so far */
	size_t depth;
	struct frame frames[CN_CONF_DEPTH_MAX];
	char path[CN_CONF_PATH_MAX + 16]; /* of the innermost open section; room for an index */
	size_t path_len;
};

static void error_at(struct parser *p, uint32_t line, const char *text)
{
	cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, line, "%s", text);
}

static int broken(struct parser *p, const char *text)
{
	error_at(p, p->line, text);
	return -EINVAL;
}

static int store(struct parser *p, enum cn_conf_item_kind kind, const char *path, const char *value)
{
	struct cn_conf_item e = {
		/* copied by the tree, hence the cast is harmless */
		.path = (char *)(uintptr_t)path,
		.value = value,
		.file = p->file,
		.line = p->line,
		.section_len = (uint16_t)p->path_len,
		.kind = (uint8_t)kind,
	};
	return cn_conf_tree_add(p->t, &e);
}

/* Stores an item whose whole path is known; refuses one that the key-value store would refuse. */
static int store_item(struct parser *p, const char *path, const char *value)
{
	char note[64];

	if (!cn_conf_tree_path_ok(path)) {
		cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, p->line,
			"\"%s\" cannot be a key%s: expected %u to %u characters of A-Z a-z 0-9 . _ "
			"- / :",
			path, cn_conf_text_non_ascii(path, note, sizeof note), CN_CONF_PATH_MIN,
			CN_CONF_PATH_MAX);
		return 0;
	}
	return store(p, CN_CONF_ITEM, path, value);
}

/* Puts an item under the path of the open section. */
static int plain_item(struct parser *p, const char *key, const char *value)
{
	char path[sizeof p->path + CN_CONF_LINE_MAX + 2];
	size_t key_len = strlen(key);

	if (p->path_len + key_len + 1 > CN_CONF_PATH_MAX) {
		cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, p->line,
			"key too long: with its sections it may have %u characters",
			CN_CONF_PATH_MAX);
		return 0;
	}
	(void)snprintf(path, sizeof path, "%s%s%s", p->path, p->path_len != 0 ? "." : "", key);
	return store_item(p, path, value);
}

static int uidgid_item(struct parser *p, const char *key, const char *value)
{
	char path[64];

	if (strcmp(key, "uid") != 0 && strcmp(key, "gid") != 0) {
		cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, p->line,
			"\"%s\" in a uidgid section: expected uid and gid", key);
		return 0;
	}
	(void)snprintf(path, sizeof path, "uidgid.%u.%.3s", p->t->n_uidgid, key);
	p->t->n_uidgid++;
	return store_item(p, path, value);
}

static int member_item(struct parser *p, const char *key, const char *value)
{
	char number[16];

	if (strcmp(key, "memberaddr") != 0) {
		cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, p->line,
			"\"%s\" in a member section: expected memberaddr", key);
		return 0;
	}
	(void)snprintf(number, sizeof number, "%u", p->n_members++);
	return plain_item(p, number, value);
}

/* Whether the value of this key becomes part of the path of its section. */
static bool names_section(enum frame_kind kind, const char *key)
{
	return (kind == FRAME_LINK && strcmp(key, "linknumber") == 0) ||
	       ((kind == FRAME_SUBSYS || kind == FRAME_LOG_DAEMON) && strcmp(key, "subsys") == 0) ||
	       (kind == FRAME_LOG_DAEMON && strcmp(key, "name") == 0);
}

static int on_item(struct parser *p, const char *key, char *value)
{
	enum frame_kind kind = p->depth == 0 ? FRAME_PLAIN : p->frames[p->depth - 1].kind;

	if (p->scope == CN_CONF_ONLY_UIDGID && p->depth == 0) {
		return broken(p, "a key outside a section: files in this directory may contain "
				 "only uidgid sections");
	}
	if (kind == FRAME_UIDGID) {
		return uidgid_item(p, key, value);
	}
	if (kind == FRAME_MEMBER) {
		return member_item(p, key, value);
	}
	return plain_item(p, key, names_section(kind, key) ? cn_conf_text_bare(value) : value);
}

static enum frame_kind kind_of(const char *path)
{
	for (size_t i = 0; i < CN_ARRAY_LEN(special); i++) {
		if (strcmp(path, special[i].section) == 0) {
			return special[i].kind;
		}
	}
	return FRAME_PLAIN;
}

static int on_section(struct parser *p, const char *name)
{
	size_t outer_len = p->path_len;
	size_t name_len = strlen(name);

	if (outer_len + name_len + 1 > CN_CONF_PATH_MAX || p->depth == CN_CONF_DEPTH_MAX) {
		return broken(p,
			"sections nested too deep, or a name too long: the names of a section, of "
			"those around it and of one key may have 254 characters together");
	}
	if (p->scope == CN_CONF_ONLY_UIDGID && strcmp(name, "uidgid") != 0) {
		return broken(p, "files in this directory may contain only uidgid sections");
	}
	(void)snprintf(p->path + outer_len, sizeof p->path - outer_len, "%s%s",
		outer_len != 0 ? "." : "", name);
	int err = store(p, CN_CONF_SECTION, p->path, "");
	if (err != 0) {
		return err;
	}
	p->path_len = strlen(p->path);
	struct frame *f = &p->frames[p->depth++];
	*f = (struct frame){.kind = kind_of(p->path),
		.outer_len = outer_len,
		.first = p->t->n,
		.line = p->line};
	if (f->kind == FRAME_NODELIST) {
		p->n_nodes = 0;
	} else if (f->kind == FRAME_LINK) {
		p->n_members = 0;
	} else if (f->kind == FRAME_NODE) {
		p->path_len += (size_t)snprintf(
			p->path + p->path_len, sizeof p->path - p->path_len, ".%u", p->n_nodes++);
	}
	f->path_len = p->path_len;
	return 0;
}

static bool is_own_item(const struct frame *f, const struct cn_conf_item *e, const char *key)
{
	return e->kind == CN_CONF_ITEM && e->section_len == f->path_len &&
	       strcmp(e->path + f->path_len + 1, key) == 0;
}

/* The last item of the closing section that has this key, or NULL. */
static struct cn_conf_item *own_item(struct parser *p, const struct frame *f, const char *key)
{
	struct cn_conf_item *found = NULL;

	for (size_t i = f->first; i < p->t->n; i++) {
		if (is_own_item(f, &p->t->items[i], key)) {
			found = &p->t->items[i];
		}
	}
	return found;
}

/* Moves every entry of the closing section below another path. */
static int move_entries(struct parser *p, const struct frame *f, const char *to)
{
	char path[2 * CN_CONF_PATH_MAX + CN_CONF_LINE_MAX];
	size_t to_len = strlen(to);

	for (size_t i = f->first; i < p->t->n; i++) {
		struct cn_conf_item *e = &p->t->items[i];
		if (e->kind == CN_CONF_DROPPED) {
			continue;
		}
		cn_assert(e->section_len >= f->path_len);
		(void)snprintf(path, sizeof path, "%s%s", to, e->path + f->path_len);
		if (e->kind == CN_CONF_ITEM && !cn_conf_tree_path_ok(path)) {
			cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, e->line,
				"\"%.300s\" cannot be a key: expected %u to %u characters of A-Z "
				"a-z 0-9 . _ - / :",
				path, CN_CONF_PATH_MIN, CN_CONF_PATH_MAX);
			e->kind = CN_CONF_DROPPED;
			continue;
		}
		int err = cn_conf_tree_rename(p->t, i, path, e->section_len - f->path_len + to_len);
		if (err != 0) {
			return err;
		}
	}
	return 0;
}

/* A u8 in decimal with optional sign, as every integer of the file. */
static bool parse_link_number(const char *text, unsigned *ret)
{
	char *end;
	errno = 0;
	long v = strtol(text, &end, 10);
	if (errno != 0 || end == text || *end != '\0' || v < 0 || v > UINT8_MAX) {
		return false;
	}
	*ret = (unsigned)v;
	return true;
}

static int close_link(struct parser *p, const struct frame *f)
{
	char to[CN_CONF_PATH_MAX + 16];
	unsigned number = 0;
	uint32_t number_line = 0;
	bool content = false;

	for (size_t i = f->first; i < p->t->n; i++) {
		struct cn_conf_item *e = &p->t->items[i];
		if (!is_own_item(f, e, "linknumber")) {
			content = content || e->kind == CN_CONF_ITEM;
			continue;
		}
		if (!parse_link_number(e->value, &number)) {
			cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, e->line,
				"linknumber is \"%s\": expected numbers from 0 to %u", e->value,
				CN_CONF_LINK_LAST);
		}
		number_line = e->line;
		e->kind = CN_CONF_DROPPED;
	}
	if (number > CN_CONF_LINK_LAST && content) {
		cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, number_line,
			"linknumber is %u: expected numbers from 0 to %u", number,
			CN_CONF_LINK_LAST);
	}
	(void)snprintf(to, sizeof to, "%.*s.%u", (int)f->path_len, p->path, number);
	return move_entries(p, f, to);
}

static int close_subsys(struct parser *p, const struct frame *f)
{
	char to[CN_CONF_PATH_MAX + CN_CONF_LINE_MAX];
	const struct cn_conf_item *e = own_item(p, f, "subsys");

	if (e == NULL) {
		error_at(p, p->line, "this logger_subsys section has no subsys item; it needs one");
		return 0;
	}
	(void)snprintf(to, sizeof to, "logging.logger_subsys.%s", e->value);
	return move_entries(p, f, to);
}

/* A logging_daemon section named corosync is another way to write our own logging. */
static int close_log_daemon(struct parser *p, const struct frame *f)
{
	char to[CN_CONF_PATH_MAX + 2 * CN_CONF_LINE_MAX];
	const struct cn_conf_item *name = own_item(p, f, "name");
	const struct cn_conf_item *subsys = own_item(p, f, "subsys");

	if (name == NULL) {
		error_at(p, p->line, "this logging_daemon section has no name item; it needs one");
		return 0;
	}
	if (strcmp(name->value, "corosync") != 0) {
		(void)snprintf(to, sizeof to, "logging.logging_daemon.%s%s%s", name->value,
			subsys != NULL ? "." : "", subsys != NULL ? subsys->value : "");
	} else if (subsys != NULL) {
		(void)snprintf(to, sizeof to, "logging.logger_subsys.%s", subsys->value);
	} else {
		(void)snprintf(to, sizeof to, "logging");
	}
	for (size_t i = f->first; i < p->t->n && strcmp(name->value, "corosync") == 0; i++) {
		if (is_own_item(f, &p->t->items[i], "name")) {
			p->t->items[i].kind = CN_CONF_DROPPED;
		}
	}
	return move_entries(p, f, to);
}

static int on_close(struct parser *p)
{
	int err = 0;

	if (p->depth == 0) {
		return broken(p, "closing brace without an open section");
	}
	const struct frame *f = &p->frames[p->depth - 1];
	if (f->kind == FRAME_LINK) {
		err = close_link(p, f);
	} else if (f->kind == FRAME_SUBSYS) {
		err = close_subsys(p, f);
	} else if (f->kind == FRAME_LOG_DAEMON) {
		err = close_log_daemon(p, f);
	}
	p->depth--;
	p->path_len = f->outer_len;
	p->path[p->path_len] = '\0';
	return err;
}

static int unclosed(struct parser *p, const struct cn_conf_scan *s)
{
	if (s->brace_line != 0) {
		error_at(p, s->brace_line,
			"the closing brace is read as part of the value, so a section stays open: "
			"put it on a line of its own");
	} else {
		cn_conf_diag_error(p->d, CN_CONF_STAGE_PARSE, p->file, s->line,
			"the file ends inside the section of line %u: a closing brace is missing",
			p->frames[p->depth - 1].line);
	}
	return -EINVAL;
}

static int statements(struct parser *p, struct cn_conf_scan *s)
{
	int err = 0;

	while (err == 0) {
		enum cn_conf_statement kind = cn_conf_scan_next(s);
		p->line = s->line;
		switch (kind) {
		case CN_CONF_SCAN_OPEN:
			err = on_section(p, s->name);
			break;
		case CN_CONF_SCAN_ITEM:
			err = on_item(p, s->name, s->value);
			break;
		case CN_CONF_SCAN_CLOSE:
			err = on_close(p);
			break;
		case CN_CONF_SCAN_ERROR:
			return broken(p, s->value);
		case CN_CONF_SCAN_END:
			return p->depth != 0 ? unclosed(p, s) : 0;
		}
	}
	return err;
}

/* Frees the text of a file, which may hold totem.key, and wipes what its readers have left. */
static void free_text(char *text, size_t len)
{
	if (text != NULL) {
		explicit_bzero(text, len);
		free(text);
		cn_secret_scrub();
	}
}

int cn_conf_parse_text(struct cn_conf_tree *t, struct cn_conf_diags *d, const char *name,
	const char *text, size_t len, enum cn_conf_scope scope)
{
	struct parser p = {.t = t, .d = d, .scope = scope};
	struct cn_conf_scan s;
	size_t first = t->n;
	size_t errors_before = d->n_errors; /* parsing goes on after most errors */
	char *utf8 = NULL;
	int err = cn_conf_tree_file(t, name, &p.file);

	if (err == 0) {
		err = cn_conf_text_decode(text, len, &utf8, &len);
	}
	if (err != 0) {
		return err != -EILSEQ
			       ? err
			       : broken(&p, "neither UTF-8 nor valid UTF-16 or UTF-32: save the "
					    "file as UTF-8");
	}
	cn_conf_scan_init(&s, utf8, len);
	err = statements(&p, &s);
	const bool has_invisible = s.has_invisible;
	explicit_bzero(&s, sizeof s);
	free_text(utf8, len);
	if (err == 0) {
		err = cn_conf_normalise_items(t, first, has_invisible);
	}
	return err == 0 && d->n_errors != errors_before ? -EINVAL : err;
}

/* True for a pipe that was handed to this process, such as bash's <(COMMAND): it is waited for. A
 * pipe with a name of its own could keep a daemon waiting for ever. */
static bool is_handed_over(int fd, const struct stat *st, const char *path)
{
	return S_ISFIFO(st->st_mode) &&
	       (strncmp(path, "/dev/fd/", 8) == 0 || strcmp(path, "/dev/stdin") == 0) &&
	       fcntl(fd, F_SETFL, 0) == 0;
}

/* Moves a text into a larger buffer. realloc() would leave a copy of totem.key in the old one. */
static int move_text(char **text, size_t len, size_t cap)
{
	char *larger = malloc(cap);

	if (larger == NULL) {
		return -ENOMEM;
	}
	if (*text != NULL) {
		memcpy(larger, *text, len);
	}
	free_text(*text, len);
	*text = larger;
	return 0;
}

/* Reads a whole file. *ret is malloc'ed. -ESPIPE: it is neither a file nor a directory. -EFBIG: it
 * has more than max bytes. */
static int read_file(const char *path, size_t max, char **ret, size_t *ret_len)
{
	struct stat st;
	char *buf = NULL;
	size_t len = 0;
	size_t cap = 0;
	int err = 0;
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0) {
		return -errno;
	}
	if (fstat(fd, &st) != 0) {
		err = -errno;
		goto out;
	}
	if (!S_ISREG(st.st_mode) && !is_handed_over(fd, &st, path)) {
		err = S_ISDIR(st.st_mode) ? -EISDIR : -ESPIPE;
		goto out;
	}
	if ((uintmax_t)st.st_size > max) {
		err = -EFBIG;
		goto out;
	}
	for (;;) {
		if (len == cap) {
			cap = 2 * cap + (size_t)st.st_size + 4096;
			err = move_text(&buf, len, cap);
			if (err != 0) {
				goto out;
			}
		}
		ssize_t n = read(fd, buf + len, cap - len);
		if (n < 0 && errno == EINTR) {
			continue;
		}
		if (n <= 0) {
			err = n < 0 ? -errno : 0;
			goto out;
		}
		len += (size_t)n;
		if (len > max) {
			err = -EFBIG;
			goto out;
		}
	}
out:
	(void)close(fd); /* only read from */
	if (err != 0) {
		free_text(buf, len);
		return err;
	}
	*ret = buf;
	*ret_len = len;
	return 0;
}

/* budget: bytes that may still be read; reduced by the size of the file. */
static int parse_one(struct cn_conf_tree *t, struct cn_conf_diags *d, const char *path,
	enum cn_conf_scope scope, size_t *budget)
{
	char *text = NULL;
	size_t len = 0;
	int err = read_file(path, *budget, &text, &len);

	if (err == -ENOMEM) {
		return err;
	}
	if (err == -EFBIG) {
		cn_conf_diag_error(d, CN_CONF_STAGE_PARSE, path, 0, "too large: %s at most %u MiB",
			scope == CN_CONF_ALL ? "a configuration file may have"
					     : "the files of uidgid.d together may have",
			CN_CONF_FILE_MAX >> 20);
		return -EINVAL;
	}
	if (err != 0 && scope == CN_CONF_ONLY_UIDGID) {
		cn_conf_diag_warn(
			d, path, 0, "cannot be read, and is skipped: %s", strerrordesc_np(-err));
		return 0;
	}
	if (err != 0) {
		cn_conf_diag_error(d, CN_CONF_STAGE_PARSE, path, 0, "cannot be read: %s",
			err == -ESPIPE ? "it is not a regular file" : strerrordesc_np(-err));
		return -EINVAL;
	}
	*budget -= len;
	err = cn_conf_parse_text(t, d, path, text, len, scope);
	free_text(text, len);
	return err;
}

/* Stops counting at the limit, whereas scandir() would read and sort a directory of any size. */
static bool has_too_many_entries(const char *path)
{
	const size_t max = CN_CONF_UIDGID_FILES_MAX + 2; /* with "." and ".." */
	DIR *dir = opendir(path);
	size_t n = 0;

	if (dir == NULL) {
		return false;
	}
	while (n <= max && readdir(dir) != NULL) { // NOLINT(concurrency-mt-unsafe): own stream
		n++;
	}
	(void)closedir(dir);
	return n > max;
}

static int parse_uidgid_dir(struct cn_conf_tree *t, struct cn_conf_diags *d, const char *path)
{
	char dir[PATH_MAX];
	struct dirent **names = NULL;
	const char *slash = strrchr(path, '/');
	int dir_len = slash != NULL ? (int)(slash - path) + 1 : 0;
	size_t budget = CN_CONF_FILE_MAX;
	int err = 0;

	if (snprintf(dir, sizeof dir, "%.*suidgid.d", dir_len, path) >= (int)sizeof dir) {
		return 0;
	}
	if (has_too_many_entries(dir)) {
		cn_conf_diag_error(d, CN_CONF_STAGE_PARSE, dir, 0,
			"too many files: at most %u are allowed", CN_CONF_UIDGID_FILES_MAX);
		return -EINVAL;
	}
	int n = scandir(dir, &names, NULL, alphasort);
	for (int i = 0; i < n; i++) {
		char file[PATH_MAX + 300];
		struct stat st;
		(void)snprintf(file, sizeof file, "%s/%s", dir, names[i]->d_name);
		if (err == 0 && stat(file, &st) == 0 && S_ISREG(st.st_mode)) {
			err = parse_one(t, d, file, CN_CONF_ONLY_UIDGID, &budget);
		}
		free(names[i]);
	}
	free(names);
	return err;
}

int cn_conf_parse_file(struct cn_conf_tree *t, struct cn_conf_diags *d, const char *path)
{
	size_t budget = CN_CONF_FILE_MAX;
	int err = parse_one(t, d, path, CN_CONF_ALL, &budget);

	if (err == 0) {
		err = parse_uidgid_dir(t, d, path);
	}
	if (err != -ENOMEM) {
		int seal_err = cn_conf_tree_seal(t);
		err = seal_err != 0 ? seal_err : err;
	}
	return err;
}
